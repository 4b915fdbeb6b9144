/** A preload that removes the functions which Node.js 20.19 has, and 21.0 lacks. */

delete process.getBuiltinModule;
delete require('node:util').styleText;
delete require('node:zlib').crc32;
// The command uses colours only on a terminal.
process.stdout.isTTY = true;
