// Serves a web page on which a React component lists the members from `members$`. Prints the page's URL.
//
//   node member-page.mjs 127.0.0.1:7001
//   node member-page.mjs 127.0.0.1:7002 127.0.0.1:7001   joins it from another terminal
// Packages: folkmoot, react, react-dom
import { createServer } from 'node:http';
import { createNode, stopOnSignals } from 'folkmoot';
import { createElement, useSyncExternalStore } from 'react';
import { renderToString } from 'react-dom/server';

function MemberList({ node }) {
  const { onChange, getSnapshot } = node.members$;
  const members = useSyncExternalStore(onChange, getSnapshot, getSnapshot);
  const items = members.map(({ name, status }) =>
    createElement('li', { key: name, className: status }, `${name} is ${status}`),
  );
  return createElement('ul', null, items);
}

const [bind = '127.0.0.1:7001', ...seeds] = process.argv.slice(2);
const encryptKey = process.env.FOLKMOOT_ENCRYPT_KEY; // Needed unless `bind` is on loopback.
const node = await createNode({ name: bind, bind, seeds, encryptKey });
stopOnSignals(node);

const server = createServer((_, response) => {
  response.setHeader('Content-Type', 'text/html; charset=utf-8');
  response.setHeader('Refresh', '1');
  response.end(renderToString(createElement(MemberList, { node })));
});
server.listen(0, '127.0.0.1', () => console.log(`http://127.0.0.1:${server.address().port}/`));
