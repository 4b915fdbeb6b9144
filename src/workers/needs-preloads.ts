/**
 * Decides whether the engine's thread needs the host's preloads. The thread makes TLS connections and looks up names,
 * so it needs a preload that installs certificates or a resolver. Such a preload shows in the host: its TLS or DNS
 * differs from that of a thread without preloads.
 */

import { once } from 'node:events';
import { runInThisContext } from 'node:vm';
import { MessageChannel, receiveMessageOnPort, Worker } from 'node:worker_threads';

import { hasPreloads, pnpLoader, withThreadFlags } from './thread-flags.ts';

/**
 * An expression that describes a thread's TLS and DNS. It is a string, because a bundler may rewrite a function.
 * OpenTelemetry's wrappers only observe, and keep the wrapped function as `__original`.
 */
const settings = `(() => {
  const tls = process.getBuiltinModule('tls');
  const dns = process.getBuiltinModule('dns').promises;
  return [
    tls.connect, tls.createSecureContext, tls.checkServerIdentity, tls.getCACertificates?.(),
    tls.DEFAULT_CIPHERS, tls.DEFAULT_ECDH_CURVE, tls.DEFAULT_MIN_VERSION, tls.DEFAULT_MAX_VERSION,
    dns.lookup, dns.Resolver, dns.Resolver.prototype.resolve4, dns.Resolver.prototype.resolve6,
  ].map((value) => value?.__original ?? value).join();
})()`;

let withoutPreloads: Promise<unknown> | undefined;

export async function needsPreloads(): Promise<boolean> {
  const chosen = process.env['PRELOADS_IN_FOLKMOOT_THREAD'];
  if (chosen === 'true' || chosen === 'false') return chosen === 'true';
  if (!hasPreloads()) return false;
  try {
    return (await (withoutPreloads ??= settingsOfNewThread())) !== runInThisContext(settings);
  } catch {
    // In doubt, do as Node.js does. If no thread can start, the engine's own start says why.
    withoutPreloads = undefined;
    return true;
  }
}

async function settingsOfNewThread(): Promise<unknown> {
  // Others post on `parentPort`, such as `node --watch`.
  const { port1, port2 } = new MessageChannel();
  const code = `process.getBuiltinModule('worker_threads').workerData.postMessage(${settings})`;
  const options = { eval: true, workerData: port2, transferList: [port2] };
  try {
    const thread = withThreadFlags(false, ({ env, execArgv = [] }) => {
      // This thread loads no package, and Yarn's loader is slow to start.
      const flags = execArgv.filter((flag) => !pnpLoader.test(flag));
      return new Worker(code, { ...options, env, execArgv: flags });
    });
    await once(thread, 'exit');
    return receiveMessageOnPort(port1)?.message;
  } finally {
    port1.close();
  }
}
