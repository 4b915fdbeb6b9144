/** Measures each reader: those inside the process, and the clients of its ports. */

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { get } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { createInterface } from 'node:readline';
import { encode } from 'dns-packet';
import { median } from '../harness/statistics.ts';
import { readers } from './readers.ts';
import type { Scene } from './scene.ts';

/** CPU times of the main thread. A change includes the first call after it. */
interface Costs {
  readonly callUs?: number;
  readonly changeMs: number;
}

type Row = (scene: Scene) => Promise<Costs>;

/** Each figure is the median of this many batches. A batch of calls takes at least `batchMs` of CPU time. */
const batches = 3;
const batchMs = 30;
const changesPerBatch = 6;
/** A client makes this many calls first, so that V8 compiles it, and it connects to each of 1,000 instances. */
const warmUpCalls = 2_000;

const health = '/v1/health/service/web?passing';

export const rows: Readonly<Record<string, Row>> = {
  'DNS, SRV': dns('SRV'),
  'DNS, A': dns('A'),
  "Consul's `health/service`": http(health),
  "Consul's `health/service` with `near`": http(`${health}&near=_agent`),
  "Consul's `health/service` with `filter`": http(`${health}&filter=v2+in+Service.Tags`),
  "Consul's `catalog/service`": http('/v1/catalog/service/web'),
  "Consul's `health/state`": http('/v1/health/state/any'),
  metrics: http('/metrics'),
  'an open web page': page,
  // These come last, because grpc-js closes its connections some seconds after their channel.
  ...Object.fromEntries(Object.keys(readers).map((name) => [name, inside(name)])),
};

function inside(name: string): Row {
  return async (scene) => {
    const call = (times: number): Promise<void> => scene.ask('call', times);
    const { kind } = readers[name] ?? {};
    scene.protocol = kind === 'grpc' ? kind : 'http';
    await scene.ask('open', name);
    if (kind === 'grpc' || kind === 'http') await call(warmUpCalls);
    const costs =
      kind === 'passive' ? await changeCost(scene, () => call(1)) : await costsOf(scene, call);
    await scene.ask('close');
    return costs;
  };
}

function dns(type: 'A' | 'SRV'): Row {
  const query = encode({ type: 'query', questions: [{ type, name: 'web.service.folkmoot' }] });
  return async (scene) => {
    const socket = createSocket('udp4');
    const ask = async (): Promise<void> => {
      socket.send(query, scene.addresses.dns, '127.0.0.1');
      const [response] = (await once(socket, 'message')) as [Buffer];
      if (response.readUInt16BE(6) === 0) throw new Error(`no ${type} records`);
    };
    await repeat(warmUpCalls, ask);
    return costsOf(scene, (times) => repeat(times, ask)).finally(() => socket.close());
  };
}

function http(path: string): Row {
  return (scene) => {
    const ask = async (): Promise<unknown> => once((await open(scene, path)).resume(), 'end');
    return costsOf(scene, (times) => repeat(times, ask));
  };
}

async function page(scene: Scene): Promise<Costs> {
  const input = await open(scene, '/ui/data/live');
  const feed = createInterface({ input }).on('error', () => undefined);
  const lines = feed[Symbol.asyncIterator]();
  const nextInstances = async (): Promise<void> => {
    while (JSON.parse((await lines.next()).value as string).instances.length === 0);
  };
  await lines.next();
  return changeCost(scene, nextInstances).finally(() => input.destroy());
}

export async function open(scene: Scene, path: string): Promise<IncomingMessage> {
  const request = get({ host: '127.0.0.1', port: scene.addresses.http, path });
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  if (response.statusCode !== 200) throw new Error(`${path} gave ${response.statusCode}`);
  return response;
}

async function costsOf(scene: Scene, call: (times: number) => Promise<void>): Promise<Costs> {
  await call(1);
  const samples: number[] = [];
  for (let times = 1; samples.length < batches;) {
    const ms = await scene.cpuMsOf(() => call(times));
    if (ms >= batchMs) samples.push((1_000 * ms) / times);
    else times = Math.ceil(times * Math.min(20, (1.5 * batchMs) / ms));
  }
  return { callUs: median(samples), ...(await changeCost(scene, () => call(1))) };
}

async function changeCost(scene: Scene, read: () => Promise<void>): Promise<Costs> {
  const batch = (): Promise<void> => repeat(changesPerBatch, () => scene.change().then(read));
  const samples: number[] = [];
  await repeat(batches, async () => samples.push(await scene.cpuMsOf(batch)));
  return { changeMs: median(samples) / changesPerBatch };
}

async function repeat(times: number, act: () => Promise<unknown>): Promise<void> {
  for (let count = 0; count < times; count += 1) await act();
}
