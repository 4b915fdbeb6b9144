/** The DNS queries of simulated processes: `resolve` and its relatives, `reverse` and `lookupService`. */

import { Resolver } from 'node:dns';
import { isIP } from 'node:net';

import { isMock } from '../globals/is-mock.ts';
import type { ReplacedProperties } from '../globals/replaced-properties.ts';
import { currentProcess } from '../process/virtual-process.ts';
import { isLoopbackHost, refusal } from '../tcp/real-hosts.ts';
import type { TcpNetwork } from '../tcp/tcp-network.ts';
import { inContext } from './virtual-timers.ts';

type Method = (...args: unknown[]) => unknown;

/** The native handle of a `Resolver`. */
interface Channel {
  getServers(): readonly (readonly [ip: string, port: number])[];
}

interface Query {
  oncomplete(code: string | 0, records?: readonly unknown[], ttls?: readonly number[]): void;
}

type Send = (this: Channel, query: Query, name: string) => number;

/** The records, or the code of an error. `undefined` if the name is not simulated. */
type Answer = readonly unknown[] | 'ENODATA' | undefined;

let channels: { readonly prototype: object; readonly methods: readonly string[] } | undefined;

/** The functions of `node:dns` are bound to a hidden resolver. Only the native handle sees the queries of all. */
export function replaceQueries(globals: ReplacedProperties): void {
  if (channels === undefined) {
    const prototype = Object.getPrototypeOf(Reflect.get(new Resolver(), '_handle') ?? {}) as object;
    const isQuery = (key: string): boolean => key.startsWith('query') || key === 'getHostByAddr';
    // Bun does not let anybody replace its methods.
    const methods = Object.entries(Object.getOwnPropertyDescriptors(prototype))
      .filter(([key, { configurable }]) => isQuery(key) && configurable === true)
      .map(([key]) => key);
    channels = { prototype, methods };
  }
  for (const method of channels.methods) {
    globals.wrap(channels.prototype, method, (before: Send) => virtualQuery(method, before));
  }
}

function virtualQuery(method: string, before: Send): Send {
  const isReverse = method === 'getHostByAddr';
  return function send(query, asked) {
    const process = currentProcess();
    const network = process?.world.tcp?.network;
    // Node.js itself refuses to reverse what is no address.
    if (!process || !network || (isReverse && isIP(asked) === 0))
      return before.call(this, query, asked);
    const name = asked.replace(/\.$/, '');
    const answer = isReverse ? namesOf(network, name) : recordsOf(network, method, name);
    if (answer === undefined) {
      const { realHosts } = network;
      const isServerReal = this.getServers().every(([ip, port]) => realHosts.has(ip, port || 53));
      if (realHosts.has(name) || isServerReal) return before.call(this, query, asked);
      refusal(name);
    }
    const results = Array.isArray(answer) ? [0, answer, [0]] : [answer ?? 'ENOTFOUND'];
    // A query takes a moment, so that a loop of queries lets virtual time pass.
    inContext(query.oncomplete.bind(query) as Method, results, (ring) => process.setTimer(ring, 1));
    return 0;
  };
}

function recordsOf(network: TcpNetwork, method: string, name: string): Answer {
  if (isIP(name) !== 0) return undefined;
  const ip = network.machineAt(name)?.ip;
  const ips = name === 'localhost' ? ['127.0.0.1', '::1'] : ip === undefined ? [] : [ip];
  if (ips.length === 0) return undefined;
  const typeOf = (address: string): string => (isIP(address) === 4 ? 'A' : 'AAAA');
  if (method === 'queryAny')
    return ips.map((address) => ({ address, ttl: 0, type: typeOf(address) }));
  const found = ips.filter((address) => method.toUpperCase() === `QUERY${typeOf(address)}`);
  return found.length > 0 ? found : 'ENODATA';
}

function namesOf(network: TcpNetwork, ip: string): readonly string[] | undefined {
  const name = isLoopbackHost(ip) ? 'localhost' : network.machineAt(ip)?.name;
  return name === undefined ? undefined : [name];
}

/** Simulates both forms of `lookupService`. The name of a service is the number of its port. */
export function virtualLookUpService(before: Method, form: 'callback' | 'promise'): Method {
  if (isMock(before)) return before;
  return (...args) => {
    const process = currentProcess();
    const network = process?.world.tcp?.network;
    const [ip, port, callback] = args as [string, unknown, Method];
    const isPort = /^\d+$/.test(String(port)) && Number(port) <= 65_535;
    const isValid =
      isIP(ip) !== 0 && isPort && (form === 'promise' || typeof callback === 'function');
    if (!process || !network || !isValid) return before(...args);
    const [hostname] = namesOf(network, ip) ?? [];
    if (hostname === undefined && network.realHosts.has(ip)) return before(...args);
    const service = String(port);
    const results = hostname === undefined ? [unknownAddress(ip)] : [null, hostname, service];
    const answer = (done: Method): unknown =>
      inContext(done, results, (ring) => process.setTimer(ring, 1));
    if (form === 'callback') return void answer(callback);
    return new Promise((resolve, reject) => {
      answer((error) => (error ? reject(error) : resolve({ hostname, service })));
    });
  };
}

function unknownAddress(ip: string): Error {
  refusal(ip);
  const details = { code: 'ENOTFOUND', syscall: 'getnameinfo', hostname: ip };
  return Object.assign(new Error(`getnameinfo ENOTFOUND ${ip}`), details);
}
