/** A preload that imitates what Node.js 21.0 lacks. */

delete process.getBuiltinModule;
delete require('node:util').styleText;
delete require('node:zlib').crc32;

// The length of a read defaults to 0.
const files = require('node:fs/promises');
const { open } = files;
files.open = async (...args) => {
  const file = await open(...args);
  const read = file.read.bind(file);
  file.read = (buffer, offset, length, position) => read(buffer, offset, length ?? 0, position);
  return file;
};

// The command uses colours only on a terminal.
process.stdout.isTTY = true;
