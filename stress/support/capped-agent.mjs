/** An agent for `stress/ports.mjs`: all of its ports are open on loopback, and its memory is capped. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePort } from '../../test/support/machine/ports.ts';

/** An agent that uses this much CPU time without answering counts as hung. */
const hungMs = 5_000;
const trialMsMax = 90_000;

export class CappedAgent {
  /** Raw connections of the trial. They are closed with the agent. */
  sockets = new Set();

  static async start({ program, services, capMb, flags }) {
    const agent = new CappedAgent();
    agent.folder = mkdtempSync(join(tmpdir(), 'folkmoot-ports-'));
    for (const port of ['gossip', 'rpc', 'http', 'dns']) agent[port] = await freePort('127.0.0.1');
    const config = join(agent.folder, 'config.json');
    writeFileSync(config, JSON.stringify(configOf(services)));
    const args = [
      program,
      'agent',
      '-node=target',
      '-log-level=err',
      `-config-file=${config}`,
      `-bind=127.0.0.1:${agent.gossip}`,
      ...['rpc', 'http', 'dns'].map((port) => `-${port}-addr=127.0.0.1:${agent[port]}`),
      ...flags,
    ];
    const capped = `ulimit -d ${capMb * 1024} && exec "$0" "$@"`;
    agent.child = spawn('sh', ['-c', capped, process.execPath, ...args]);
    agent.ended = once(agent.child, 'exit');
    let output = '';
    for (const stream of [agent.child.stdout, agent.child.stderr]) {
      stream.on('data', (chunk) => (output += chunk));
    }
    while ((await agent.ask('/ready').catch(() => undefined))?.status !== 200) {
      if (agent.child.exitCode !== null) throw new Error(`The agent did not start: ${output}`);
      await sleep(50);
    }
    return agent;
  }

  async ask(path, init) {
    const response = await fetch(`http://127.0.0.1:${this.http}${path}`, init);
    return { status: response.status, headers: response.headers, text: await response.text() };
  }

  /**
   * Runs a trial beside a client that keeps asking for metrics, which need both threads of the agent. A stall is the CPU
   * time that the agent used while that client waited. Unlike wall time, this holds on a busy machine.
   */
  async observe(trial) {
    await this.ask('/metrics');
    const beforeMb = this.#statusMb('VmRSS');
    const seen = { result: undefined, growthMb: 0, stallMs: 0 };
    const endWith = (result) => (seen.result ??= String(result));
    void this.ended.then(() => endWith('the agent died'));
    void trial().then(endWith, (error) => endWith(`error: ${error.message}`));
    const deadline = performance.now() + trialMsMax;
    for (let isLast = false; !isLast;) {
      isLast = seen.result !== undefined;
      const askedAt = this.#cpuMs();
      const answered = this.ask('/metrics').catch(() => 'failed');
      do {
        seen.stallMs = Math.max(seen.stallMs, this.#cpuMs() - askedAt);
        seen.growthMb = Math.max(seen.growthMb, this.#statusMb('VmHWM') - beforeMb);
        if (seen.stallMs > hungMs) return { ...seen, result: 'the agent hangs' };
        if (performance.now() > deadline) return { ...seen, result: 'no result in time' };
      } while ((await Promise.race([answered, sleep(20)])) === undefined);
      await sleep(50);
    }
    return this.child.signalCode === null ? seen : { ...seen, result: 'the agent died' };
  }

  /** The mean CPU time of a request after a warm-up. `request` gets a number that differs for each call. */
  async cpuMsOf(request) {
    let serial = 0;
    const repeat = async (cpuMs) => {
      const [startedAt, first] = [this.#cpuMs(), serial];
      while (this.#cpuMs() - startedAt < cpuMs) await request((serial += 1));
      return (this.#cpuMs() - startedAt) / (serial - first);
    };
    await repeat(300);
    return repeat(500);
  }

  async stop() {
    for (const socket of this.sockets) socket.destroy();
    this.child.kill('SIGKILL');
    await this.ended;
    rmSync(this.folder, { recursive: true });
  }

  #cpuMs() {
    const fields = this.#proc('stat').split(') ')[1]?.split(' ') ?? [];
    return 10 * (Number(fields[11] ?? 0) + Number(fields[12] ?? 0));
  }

  #statusMb(field) {
    const [, kb = 0] = new RegExp(`${field}:\\s+(\\d+)`).exec(this.#proc('status')) ?? [];
    return Math.round(kb / 1024);
  }

  /** Empty once the agent has died. */
  #proc(file) {
    const isAlive = this.child.exitCode === null && this.child.signalCode === null;
    return isAlive ? readFileSync(`/proc/${this.child.pid}/${file}`, 'utf8') : '';
  }
}

/** All services have one name, so that every list grows with their number. */
function configOf(services) {
  return {
    tags: { long: 'a'.repeat(400) },
    registry_node_bytes_max: 4 * 2 ** 20,
    services: Array.from({ length: services }, (_, index) => ({
      service: 'web',
      id: `web-${index}`,
      address: `127.1.${index >> 8}.${index & 255}`,
      port: 1 + index,
      tags: ['v1'],
      meta: { note: 'x'.repeat(400) },
    })),
  };
}
