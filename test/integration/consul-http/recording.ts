/** The recorded exchanges with Consul 1.8.7, and how a node's answers are compared with them. */

import { readFileSync } from 'node:fs';

import { expect } from 'vitest';
import { comparable } from './comparable.ts';
import { differences } from './differences.ts';

export interface Exchange {
  /** The group and the name of the recording. */
  readonly name: string;
  readonly method: string;
  readonly path: string;
  readonly sent?: Readonly<Record<string, string>>;
  readonly body?: unknown;
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly json?: unknown;
  readonly text?: string;
}

export function exchangesOf(group: string): readonly Exchange[] {
  const file = new URL(`../../fixtures/consul-1.8.7/${group}.jsonl`, import.meta.url);
  const [, ...lines] = readFileSync(file, 'utf8').trimEnd().split('\n');
  return lines.map((line) => {
    const exchange = JSON.parse(line) as Exchange;
    return { ...exchange, name: `${group}/${exchange.name}` };
  });
}

/** The port at which the recorded checks found their service. */
const recordedPort = '28050';

interface Answered {
  readonly status: number;
  readonly headers: object;
  readonly text?: unknown;
  readonly json?: unknown;
}

/** Where to ask. `port` is that of the service that is checked. */
export interface Asked {
  readonly base: string;
  readonly port: string;
}

export async function ask(
  { method, path, sent = {}, body }: Pick<Exchange, 'method' | 'path' | 'sent' | 'body'>,
  { base, port }: Asked,
): Promise<Answered> {
  const text = typeof body === 'string' ? body : JSON.stringify(body);
  const init = body === undefined ? {} : { body: text.replaceAll(recordedPort, port) };
  const response = await fetch(base + path, { method, headers: sent, redirect: 'manual', ...init });
  const answer = (await response.text()).replaceAll(port, recordedPort);
  const isJson = response.headers.get('Content-Type') === 'application/json';
  return {
    status: response.status,
    headers: Object.fromEntries(response.headers),
    ...(isJson ? { json: comparable(JSON.parse(answer)) } : { text: answer }),
  };
}

const anyValue: Readonly<Record<string, unknown>> = {
  'X-Consul-Index': expect.stringMatching(/^[1-9]\d*$/),
  'X-Consul-Contenthash': expect.stringMatching(/^[\da-f]{16}$/),
  Age: '0',
};

/** What is to be answered: what Consul did, or what is different on purpose. */
function expected({ name, headers, json, ...recorded }: Exchange): Answered {
  const { answer = {} } = differences[name] ?? {};
  const { status = recorded.status, headers: others } = answer;
  const lower = Object.entries(headers).map(([key, value]) => [
    key.toLowerCase(),
    anyValue[key] ?? value,
  ]);
  const body = json === undefined ? { text: recorded.text ?? '' } : { json: comparable(json) };
  return {
    status,
    headers: others ?? Object.fromEntries(lower),
    ...('text' in answer ? { text: answer.text } : 'json' in answer ? { json: answer.json } : body),
  };
}

/** Asks what Consul was asked. There may be more headers than in its answer, but nothing more in the body. */
export async function expectAnswer(exchange: Exchange, asked: Asked): Promise<true> {
  const { json, ...wanted } = expected(exchange);
  const found = await ask(exchange, asked);
  expect(found).toMatchObject(wanted);
  expect(found.json).toEqual(json);
  return true;
}

/** Makes the request that evens out a difference. */
export async function askInstead(exchange: Exchange, asked: Asked): Promise<void> {
  const instead = differences[exchange.name]?.instead;
  if (instead === undefined) return;
  const { status, text } = await ask({ ...exchange, ...instead }, asked);
  if (status !== 200) throw new Error(`${exchange.name} was refused again: ${String(text)}`);
}
