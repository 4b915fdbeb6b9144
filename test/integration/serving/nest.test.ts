/** The NestJS recipe of the services guide, read from the guide, in an application with a WebSocket gateway. */
// @module-tag long

import { once } from 'node:events';
import { readFileSync } from 'node:fs';

import { expect, it } from 'vitest';
import { WebSocket } from 'ws';

import { Child } from '../../support/processes/child.ts';
import { freePort } from '../../support/machine/ports.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { ip } from './member.ts';

const guide = readFileSync(new URL('../../../docs/guides/SERVICES.md', import.meta.url), 'utf8');
const recipe = /### NestJS[^]*?```js\n([^]*?)```/.exec(guide)?.[1] ?? '';

const application = (port: number): string => `
  import 'reflect-metadata';
  import { Module } from '@nestjs/common';
  import { NestFactory } from '@nestjs/core';
  import { WsAdapter } from '@nestjs/platform-ws';
  import { WebSocketGateway } from '@nestjs/websockets';
  import { createNode, stopOnSignals } from 'folkmoot';
  import { createRegistry } from 'folkmoot/registry';

  class Chat {
    onModuleDestroy() { console.log('onModuleDestroy'); }
    onApplicationShutdown() { console.log('onApplicationShutdown'); }
  }
  WebSocketGateway()(Chat);
  class Root {}
  Module({ providers: [Chat] })(Root);
  const app = await NestFactory.create(Root, { logger: false });
  app.useWebSocketAdapter(new WsAdapter(app));
  app.use('/order', (request, response) => {
    console.log('ordered');
    process.once('SIGUSR2', () => response.end('done', () => console.log('answered')));
  });
  const node = await createNode({ name: 'one', bind: '${ip}:0', logger: false });
  const registry = await createRegistry(node);
  ${recipe.replace('8080', `${port}, '${ip}'`)}
  console.log('up');`;

it("closes an idle WebSocket, finishes a request, and then runs Nest's hooks", async () => {
  const port = await freePort(ip);
  const args = ['--input-type=module', '--eval', application(port)];
  await using child = new Child({ command: process.execPath, args });
  await waitFor(() => child.lines.includes('up') || child.hasEnded, { deadlineMs: 60_000 });
  expect(child.lines).toEqual(['up']);
  const socket = new WebSocket(`ws://${ip}:${port}/`);
  await once(socket, 'open');
  const order = fetch(`http://${ip}:${port}/order`).then((response) => response.text());
  await waitFor(() => child.lines.includes('ordered'));
  child.signal('SIGTERM');
  // A WebSocket that is cut off at the timeout has the code 1006.
  expect((await once(socket, 'close'))[0]).toBe(1001);
  child.signal('SIGUSR2');
  expect(await order).toBe('done');
  await child.ended;
  expect(child.lines.slice(2)).toEqual(['answered', 'onModuleDestroy', 'onApplicationShutdown']);
  expect(child.process.exitCode).toBe(0);
});
