/** Runs sequences of requests against two Consul agents and two Folkmoot agents, and compares all answers. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

import { waitFor } from '../results/wait-for.ts';
import { agentNames, startConsul, startFolkmoot } from './agents.ts';
import type { Pair, Restartable, Side } from './agents.ts';
import { askDns, askHttp, comparable, firstDifference } from './answers.ts';
import type { Answered } from './answers.ts';
import { serviceNames } from './sequences.ts';
import type { AgentStep, Batch, Sequence, Step } from './sequences.ts';

const sides = [0, 1] as const;

/** Asked after every round, besides the drawn questions. */
const usualReads = [
  'agent/services',
  'agent/checks',
  'catalog/services',
  ...serviceNames.filter((name) => name !== '@-Web').map((name) => `health/service/${name}`),
];

/** A sequence while it runs. It stops at its first difference. */
interface Run {
  readonly prefix: string;
  readonly sequence: Sequence;
  difference: string | undefined;
}

/** The answers of Consul and of Folkmoot. */
type Both = readonly [Answered, Answered];

export class Comparison implements AsyncDisposable {
  /** How many sequences were run. */
  runs = 0;
  /** How many pairs of answers were compared. */
  compared = 0;
  readonly #agents: AsyncDisposable[] = [];
  /** Answers `/429` with 429, and so on. */
  readonly #probed = createServer(({ url = '' }, response) => {
    response.writeHead(Number(url.slice(1))).end();
  });
  readonly #settleMs: number;
  #pairs: readonly Pair[] = [];

  /** `settleMs`: how long answers may differ while a change is on its way. */
  constructor(settleMs: number) {
    this.#settleMs = settleMs;
  }

  async start(): Promise<void> {
    await once(this.#probed.listen(0, '127.0.0.1'), 'listening');
    const started = (agent: AsyncDisposable): void => void this.#agents.push(agent);
    this.#pairs = await Promise.all([startConsul(started), startFolkmoot(started)]);
  }

  /** Returns the first difference of each sequence; `undefined` for those that have none. */
  async run({ before, sequences }: Batch): Promise<readonly (string | undefined)[]> {
    const runs = sequences.map((sequence): Run => {
      this.runs += 1;
      return { prefix: `q${this.runs}q`, sequence, difference: undefined };
    });
    const running = (): readonly Run[] => runs.filter((run) => run.difference === undefined);
    for (const [round, steps] of before.entries()) {
      for (const step of steps) {
        const difference = await this.#takeForAll(step);
        for (const run of running()) run.difference = difference;
      }
      // What a restart has changed shows before further steps build on it.
      if (steps.some(({ method }) => method === 'restart')) await this.#settle(running(), -1);
      await Promise.all(running().map((run) => this.#play(run, round)));
      await this.#settle(running(), round);
    }
    await Promise.all(this.#pairs.flat().map(clear));
    return runs.map(({ difference }) => difference);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#agents.map(async (agent) => agent[Symbol.asyncDispose]()));
    this.#probed.closeAllConnections();
    this.#probed.close();
  }

  async #takeForAll(step: AgentStep): Promise<string | undefined> {
    if (step.method !== 'restart') return this.#take(step, '');
    const agents = this.#pairs.map((pair) => pair[step.side]);
    const [consul] = agents;
    if (consul !== undefined) await reportAgain(consul);
    await Promise.all(agents.map((agent) => agent.restart()));
    return undefined;
  }

  async #play(run: Run, round: number): Promise<void> {
    for (const step of run.sequence[round]?.steps ?? []) {
      run.difference ??= await this.#take(step, run.prefix);
    }
  }

  async #take({ side, method, path, body }: Step, prefix: string): Promise<string | undefined> {
    const sent = body === undefined ? undefined : this.#filled(JSON.stringify(body), prefix);
    const both = await this.#ask(side, (agent) =>
      askHttp(agent, method, this.#filled(path, prefix), sent),
    );
    const found = this.#compare(both, side, prefix);
    const said = both.map((answer) => JSON.stringify(answer.body).slice(0, 200)).join(' / ');
    return found && `${method} ${path} at ${agentNames[side]}${found} (${said})`;
  }

  /** Asks until all answers agree. The runs for which they still do not at the deadline have a difference. */
  async #settle(runs: readonly Run[], round: number): Promise<void> {
    let open = runs;
    const agree = async (): Promise<boolean> => {
      // Lists that hold all sequences are fetched once.
      const fetched = new Map<string, Promise<Both>>();
      await Promise.all(
        open.map(async (run) => {
          run.difference = await this.#read(run, round, fetched).catch(String);
        }),
      );
      open = open.filter(({ difference }) => difference !== undefined);
      return open.length === 0;
    };
    await waitFor(agree, { deadlineMs: this.#settleMs, everyMs: 250 }).catch(() => undefined);
  }

  async #read(
    { prefix, sequence }: Run,
    round: number,
    fetched: Map<string, Promise<Both>>,
  ): Promise<string | undefined> {
    for (const read of [...usualReads, ...(sequence[round]?.reads ?? [])]) {
      const asked = this.#filled(read, prefix);
      const [name = '', type = ''] = asked.slice('dns:'.length).split(' ');
      for (const side of sides) {
        const key = `${side} ${asked}`;
        const both =
          fetched.get(key) ??
          this.#ask(side, (agent) =>
            read.startsWith('dns:') ? askDns(agent, name, type) : askHttp(agent, 'GET', asked),
          );
        fetched.set(key, both);
        const found = this.#compare(await both, side, prefix);
        if (found !== undefined) return `${read} at ${agentNames[side]}${found}`;
      }
    }
    return undefined;
  }

  async #ask(side: Side, ask: (agent: Restartable) => Promise<Answered>): Promise<Both> {
    return (await Promise.all(this.#pairs.map((pair) => ask(pair[side])))) as unknown as Both;
  }

  #compare(both: Both, side: Side, prefix: string): string | undefined {
    this.compared += 1;
    const isForeign = (name: string): boolean => (/q\d+q/.exec(name)?.[0] ?? prefix) !== prefix;
    const [consul, folkmoot] = both.map((answer) =>
      comparable(answer, { agent: agentNames[side], isForeign }),
    );
    const found = firstDifference(consul, folkmoot);
    return prefix === '' ? found : found?.replaceAll(prefix, '@');
  }

  #filled(text: string, prefix: string): string {
    const { port } = this.#probed.address() as AddressInfo;
    return text.replaceAll(/@|%40/g, prefix).replaceAll('PROBED', `127.0.0.1:${port}`);
  }
}

/** Over a restart, Consul keeps the status of a TTL check only if it was reported. Folkmoot needs no such help. */
async function reportAgain(agent: Restartable): Promise<void> {
  const { body } = await askHttp(agent, 'GET', 'agent/checks');
  const checks = Object.entries(body as Record<string, Record<string, string>>);
  for (const [id, { Type, Status, Output }] of checks) {
    const path = `agent/check/update/${encodeURIComponent(id)}`;
    if (Type === 'ttl') await askHttp(agent, 'PUT', path, JSON.stringify({ Status, Output }));
  }
}

/** Leaves an agent as it was at its start. */
async function clear(agent: Restartable): Promise<void> {
  await askHttp(agent, 'PUT', 'agent/maintenance?enable=false');
  for (const kind of ['service', 'check']) {
    const { body } = await askHttp(agent, 'GET', `agent/${kind}s`);
    const paths = Object.keys(body as object).map(
      (id) => `agent/${kind}/deregister/${encodeURIComponent(id)}`,
    );
    await Promise.all(paths.map((path) => askHttp(agent, 'PUT', path)));
  }
}
