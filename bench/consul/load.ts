/** Several clients that ask as fast as they are answered. */

import { pause } from '../harness/pause.ts';
import { dnsClient } from './dns-load.ts';
import { httpClient } from './http-load.ts';

export interface Load {
  readonly protocol: 'http' | 'dns';
  /** `ip:port` */
  readonly address: string;
  /** A path, or a name. */
  readonly question: string;
  readonly clients: number;
  /** How long is measured, after `warmUpMs` that do not count. */
  readonly durationMs: number;
  readonly warmUpMs: number;
}

export interface LoadReport {
  readonly perSecond: number;
  /** All answers, those of the warm-up included. */
  readonly answers: number;
}

/** Measures the answers a second. Run it in a process without other work: it measures itself too. */
export async function measureLoad(load: Load): Promise<LoadReport> {
  let answers = 0;
  const answered = (): void => {
    answers += 1;
  };
  const client = load.protocol === 'http' ? httpClient : dnsClient;
  const ends = await Promise.all(
    Array.from({ length: load.clients }, () => client(load, answered)),
  );
  await pause(load.warmUpMs);
  const [startedAt, before] = [performance.now(), answers];
  await pause(load.durationMs);
  const perSecond = ((answers - before) * 1_000) / (performance.now() - startedAt);
  for (const end of ends) end();
  return { perSecond, answers };
}
