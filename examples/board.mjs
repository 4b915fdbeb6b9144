// Shows the members in the terminal, and redraws the list whenever a member changes.
//
//   node board.mjs 127.0.0.1:7001
//   node board.mjs 127.0.0.1:7002 127.0.0.1:7001   joins it from another terminal
// Packages: folkmoot
import { styleText } from 'node:util';
import { createNode, stopOnSignals } from 'folkmoot';

const colours = { alive: 'green', suspect: 'yellow', leaving: 'blue', left: 'gray', failed: 'red' };

const [bind = '127.0.0.1:7001', ...seeds] = process.argv.slice(2);
const encryptKey = process.env.FOLKMOOT_ENCRYPT_KEY; // Needed unless `bind` is on loopback.
const node = await createNode({
  name: bind,
  bind,
  seeds,
  encryptKey,
  tags: { pid: `${process.pid}` },
});
stopOnSignals(node);

node.members$.subscribe((members) => {
  console.clear();
  for (const { name, status, tags } of members) {
    const shownTags = [...tags].map(([key, value]) => `${key}=${value}`);
    console.log(styleText(colours[status], status.padEnd(7)), name, ...shownTags);
  }
});
