/**
 * Replaces the timers, clocks, random numbers and sockets of Node.js while simulated processes run. Code inside a
 * simulated process gets the virtual versions. All other code gets the originals.
 */

import { Socket as UdpSocket } from 'node:dgram';
import http from 'node:http';
import { createRequire, syncBuiltinESMExports } from 'node:module';
import { Server, Socket } from 'node:net';
import type * as Crypto from 'node:crypto';
import type * as Dns from 'node:dns/promises';
import type * as Timers from 'node:timers';
import type * as TimersPromises from 'node:timers/promises';

import type { Random } from '../../model/random.ts';
import { randomInteger } from '../../model/random.ts';
import { nextTick } from '../../system/next-turn.ts';
import { builtIns } from '../../system/built-ins/modules.ts';
import { thisThread } from '../../system/heartbeat.ts';
import { ReplacedProperties } from './replaced-properties.ts';
import { replaceUncaughtErrors } from './uncaught-errors.ts';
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

/** Built-in modules can be patched only through `require`. `syncBuiltinESMExports` then updates their ES exports. */
const require = createRequire(import.meta.url);
// Jest fails if `require` is called after the last test, when a server's real I/O may still end.
const timers = require('node:timers') as typeof Timers;
const promises = require('node:timers/promises') as typeof TimersPromises;
const dns = require('node:dns/promises') as typeof Dns;
const crypto = require('node:crypto') as typeof Crypto;

/** Also matches a copy that is installed under an alias, such as `undici-8`. */
const undiciTimersPath = /[\\/]undici[^\\/]*[\\/]lib[\\/]util[\\/]timers\.js$/;

const globals = new ReplacedProperties();

/**
 * What ES modules imported from each timer module before they got the virtual versions. Fake timers do not change those
 * imports. The list is empty while the imports are the originals.
 */
let imported: (readonly [module: object, exports: object])[] = [];
let undiciTimers: readonly UndiciTimers[] = [];

/** Installs the virtual versions, on top of any fake timers. Does nothing if they are in place. */
export function installGlobals(): void {
  if (!globals.isIntact) restoreGlobals();
  if (!globals.isEmpty) return;
  if (imported.length > 0) return install();
  imported = [
    [timers, { ...builtIns.timers }],
    [promises, { ...builtIns.timersPromises }],
  ];
  undiciTimers = findUndiciTimers();
  install();
  syncBuiltinESMExports();
}

export function areGlobalsInstalled(): boolean {
  return !globals.isEmpty;
}

/** Restores all but the named imports of ES modules, which cost far more, and which no test can replace. */
export function restoreGlobals(): void {
  globals.putBack();
  if (fakedExports().length > 0) restoreImports();
}

export function restoreImports(): void {
  // A plain sync would copy the fakes into the imports, where they would stay for good.
  const unfaked = new ReplacedProperties();
  for (const [module, key, original] of fakedExports()) unfaked.replace(module, key, original);
  if (imported.length > 0) syncBuiltinESMExports();
  unfaked.putBack();
  imported = [];
}

function fakedExports(): readonly (readonly [module: object, key: string, original: unknown])[] {
  return imported.flatMap(([module, exports]) =>
    Object.entries(exports)
      .filter(([key, value]) => typeof value === 'function' && value !== Reflect.get(module, key))
      .map(([key, value]) => [module, key, value] as const),
  );
}

function install(): void {
  const ofModule = virtualTimers(timers, promises);
  for (const [key, value] of Object.entries(virtualTimers(globalThis, promises))) {
    const isSame = Reflect.get(timers, key) === Reflect.get(globalThis, key);
    globals.replace(globalThis, key, value);
    globals.replace(timers, key, isSame ? value : Reflect.get(ofModule, key));
  }
  globals.replace(builtIns, 'timers', timers);
  globals.replace(builtIns, 'timersPromises', promises);
  for (const [key, value] of Object.entries(virtualTimersPromises(promises))) {
    globals.replace(promises, key, value);
  }
  globals.replace(dns, 'lookup', virtualLookUp(dns.lookup));
  replaceThread();
  replaceUndiciTimers();
  replaceFakeMicrotasks();
  replaceClocks();
  replaceRandom();
  replaceSockets();
  replaceUncaughtErrors(globals);
}

/** Simulated code takes no time, so a server is never busy. And the real thread must not keep or send its heartbeat. */
function replaceThread(): void {
  for (const [key, real] of Object.entries(thisThread)) {
    globals.replace(thisThread, key, (...args: unknown[]) => {
      if (currentProcess() === undefined) Reflect.apply(real, thisThread, args);
    });
  }
}

/** Jest's fake timers also hold back microtasks. Sinon, which makes the fakes, marks each with its `clock`. */
function replaceFakeMicrotasks(): void {
  const microtask = (call: () => void): void => void Promise.resolve().then(call);
  for (const [target, key, real] of [
    [process, 'nextTick', nextTick],
    [globalThis, 'queueMicrotask', microtask],
  ] as const) {
    const fake = Reflect.get(target, key) as () => void;
    if (!('clock' in fake)) continue;
    globals.replace(target, key, (...args: unknown[]) => {
      Reflect.apply(currentProcess() ? real : fake, target, args);
    });
  }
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
function findUndiciTimers(): readonly UndiciTimers[] {
  return Object.keys(require.cache)
    .filter((path) => undiciTimersPath.test(path))
    .map((path) => require.cache[path]?.exports as UndiciTimers);
}

function replaceUndiciTimers(): void {
  for (const copy of undiciTimers) {
    for (const [key, value] of Object.entries(virtualUndiciTimers(copy))) {
      globals.replace(copy, key, value);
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
  const real = builtIns.performance;
  globals.replaceGetter(builtIns, 'performance', () => (currentProcess() ? performance : real));
  globals.replace(builtIns, 'hrtime', virtualHrtime(builtIns.hrtime));
  globals.replace(process, 'hrtime', virtualHrtime(process.hrtime));
  const timeout = AbortSignal.timeout.bind(AbortSignal);
  globals.replace(AbortSignal, 'timeout', virtualAbortTimeout(timeout));
}

function replaceRandom(): void {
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
