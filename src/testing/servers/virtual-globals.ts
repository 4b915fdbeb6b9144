/**
 * Replaces the timers, clocks, random numbers and sockets of Node.js while simulated processes run. Code inside a
 * simulated process gets the virtual versions. All other code gets the originals.
 */

import { Socket as UdpSocket } from 'node:dgram';
import http from 'node:http';
import { createRequire, syncBuiltinESMExports } from 'node:module';
import { Server, Socket } from 'node:net';
import { join, sep } from 'node:path';
import type * as Crypto from 'node:crypto';
import type * as Dns from 'node:dns/promises';
import type * as Timers from 'node:timers';
import type * as TimersPromises from 'node:timers/promises';

import type { Random } from '../../model/random.ts';
import { randomInteger } from '../../model/random.ts';
import { thisThread } from '../../system/heartbeat.ts';
import { ReplacedProperties } from './replaced-properties.ts';
import {
  virtualAbortTimeout,
  virtualDate,
  virtualDateNow,
  virtualHrtime,
  virtualPerformanceNow,
} from './virtual-clocks.ts';
import { virtualUdpConnect } from './virtual-dgram.ts';
import { virtualFetch } from './virtual-fetch.ts';
import { virtualAddRequest, virtualUndiciTimers } from './virtual-http.ts';
import type { UndiciTimers } from './virtual-http.ts';
import { virtualConnect, virtualListen } from './virtual-net.ts';
import { currentProcess } from './virtual-process.ts';
import { virtualTimers } from './virtual-timers.ts';
import { virtualTimersPromises } from './virtual-timers-promises.ts';

/** The real timer functions. They are saved when this module is loaded, because tests may replace them later. */
const {
  setImmediate: realImmediate,
  setTimeout: realTimeout,
  clearTimeout: realClear,
} = globalThis;

/**
 * How long the simulated timers and clocks stay installed after their last use. The delay avoids frequent reinstalls,
 * which cost 0.1 ms each.
 */
const lingerMs = 20;

/** Built-in modules can be patched only through `require`. `syncBuiltinESMExports` then updates their ES exports. */
const require = createRequire(import.meta.url);

const undiciTimersPath = join(sep, 'undici', 'lib', 'util', 'timers.js');

const globals = new ReplacedProperties();
let users = 0;
let lingering: NodeJS.Timeout | undefined;

/** Resolves when all pending microtasks and `nextTick` callbacks have run. */
export function microtasksDone(): Promise<void> {
  return new Promise((resolve) => {
    realImmediate(resolve);
  });
}

/** Keeps the virtual timers and clocks installed. Each call needs a matching call of {@link releaseGlobals}. */
export function holdGlobals(): void {
  users += 1;
  realClear(lingering);
  if (globals.isEmpty) install();
}

export function releaseGlobals(): void {
  users -= 1;
  if (users > 0) return;
  lingering = realTimeout(() => {
    globals.putBack();
    syncBuiltinESMExports();
  }, lingerMs);
  lingering.unref();
}

function install(): void {
  const timers = require('node:timers') as typeof Timers;
  const promises = require('node:timers/promises') as typeof TimersPromises;
  const dns = require('node:dns/promises') as typeof Dns;
  const ownTimers = virtualTimers({ ...globalThis }, promises);
  for (const [key, value] of Object.entries(ownTimers)) {
    globals.replace(globalThis, key, value);
    globals.replace(timers, key, value);
  }
  for (const [key, value] of Object.entries(virtualTimersPromises(promises))) {
    globals.replace(promises, key, value);
  }
  globals.replace(dns, 'lookup', virtualLookUp(dns.lookup));
  // Simulated code takes no time, so a simulated server is never busy.
  const progressed = thisThread.progressed.bind(thisThread);
  globals.replace(thisThread, 'progressed', () => (currentProcess() ? undefined : progressed()));
  replaceUndiciTimers();
  replaceClocks();
  replaceRandom();
  replaceSockets();
  syncBuiltinESMExports();
}

function replaceSockets(): void {
  globals.replace(
    UdpSocket.prototype,
    'connect',
    virtualUdpConnect(Reflect.get(UdpSocket.prototype, 'connect')),
  );
  globals.replace(
    Socket.prototype,
    'connect',
    virtualConnect(Reflect.get(Socket.prototype, 'connect')),
  );
  globals.replace(
    Server.prototype,
    'listen',
    virtualListen(Reflect.get(Server.prototype, 'listen')),
  );
  globals.replace(http.globalAgent, 'addRequest', virtualAddRequest(http.globalAgent));
  globals.replace(globalThis, 'fetch', virtualFetch(globalThis.fetch));
}

/** Finds undici among the loaded modules, because a program can have no copy of that package, or several. */
function replaceUndiciTimers(): void {
  for (const path of Object.keys(require.cache)) {
    if (!path.endsWith(undiciTimersPath)) continue;
    const timers = require.cache[path]?.exports as UndiciTimers;
    for (const [key, value] of Object.entries(virtualUndiciTimers(timers))) {
      globals.replace(timers, key, value);
    }
  }
}

function replaceClocks(): void {
  const { Date: date, performance, process } = globalThis;
  const { timeOrigin } = performance;
  globals.replace(date, 'now', virtualDateNow(date.now));
  globals.replace(globalThis, 'Date', virtualDate(date));
  globals.replaceGetter(performance, 'timeOrigin', () => currentProcess()?.startedAt ?? timeOrigin);
  globals.replace(performance, 'now', virtualPerformanceNow(performance.now.bind(performance)));
  globals.replace(process, 'hrtime', virtualHrtime(process.hrtime));
  const timeout = AbortSignal.timeout.bind(AbortSignal);
  globals.replace(AbortSignal, 'timeout', virtualAbortTimeout(timeout));
}

function replaceRandom(): void {
  const crypto = require('node:crypto') as typeof Crypto;
  const { random } = Math;
  const { randomUUID } = crypto;
  globals.replace(Math, 'random', () => (currentProcess()?.random ?? random)());
  const uuid = (options?: Crypto.RandomUUIDOptions): string => {
    const own = currentProcess()?.random;
    return own === undefined ? randomUUID(options) : virtualUuid(own);
  };
  globals.replace(crypto, 'randomUUID', uuid);
  globals.replace(globalThis.crypto, 'randomUUID', uuid);
}

/** Replaces `lookup` of `node:dns/promises` in simulated processes. Only the names of simulated servers resolve. */
function virtualLookUp(before: typeof Dns.lookup) {
  return async (host: string, options: { readonly all?: boolean } = {}): Promise<unknown> => {
    const process = currentProcess();
    if (process === undefined) return before(host, options);
    const address = process.world.lookUp(host);
    if (address === undefined) {
      const details = { code: 'ENOTFOUND', syscall: 'getaddrinfo', hostname: host };
      throw Object.assign(new Error(`getaddrinfo ENOTFOUND ${host}`), details);
    }
    const found = { address, family: 4 };
    return options.all === true ? [found] : found;
  };
}

/** Returns a version 4 UUID. */
function virtualUuid(random: Random): string {
  return 'xxxxxxxx-xxxx-4xxx-yxxx-xxxxxxxxxxxx'.replace(/[xy]/g, (place) => {
    const digit = randomInteger(random, 16);
    return (place === 'x' ? digit : (digit & 0x3) | 0x8).toString(16);
  });
}
