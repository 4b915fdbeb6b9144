/**
 * Registers an instance at each of the agents in the first argument, and then keeps reading those in the second. For
 * each port, it prints the addresses that they offer, or `?` while they differ.
 */

import { Resolver } from 'node:dns/promises';
import { setTimeout as pause } from 'node:timers/promises';

const [all, read] = process.argv.slice(2).map((list) => list.split(','));
const headers = { 'X-Consul-Token': process.env.FOLKMOOT_HTTP_WRITE_TOKEN };
const everyMs = 200;

async function register(ip) {
  const request = { method: 'PUT', headers, body: JSON.stringify({ Name: 'web', Port: 80 }) };
  const url = `http://${ip}:8500/v1/agent/service/register`;
  while (!(await fetch(url, request).catch(() => undefined))?.ok) await pause(everyMs);
}

async function overHttp(ip) {
  const response = await fetch(`http://${ip}:8500/v1/health/service/web?passing`);
  return (await response.json()).map(({ Node }) => Node.Address);
}

function overDns(ip) {
  const resolver = new Resolver({ timeout: 1_000, tries: 1 });
  resolver.setServers([`${ip}:8600`]);
  return resolver.resolve4('web.service.consul');
}

async function follow(port, ask) {
  const offeredBy = async (ip) => (await ask(ip).catch(() => [])).toSorted().join();
  for (;;) {
    const next = pause(everyMs);
    const offers = await Promise.all(read.map(offeredBy));
    console.log(port, new Set(offers).size === 1 ? offers[0] : '?');
    await next;
  }
}

await Promise.all(all.map(register));
await Promise.all([follow('HTTP', overHttp), follow('DNS', overDns)]);
