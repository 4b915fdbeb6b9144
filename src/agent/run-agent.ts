/** `folkmoot agent`: runs an agent and handles signals. The exit code follows Serf's rules. */

import { filter, firstValueFrom, from, map, merge, Subject } from 'rxjs';
import type { Observable, Subscription } from 'rxjs';

import { Deferred } from '../utils/deferred.ts';
import { errorMessage } from '../utils/error-message.ts';
import { FolkmootError } from '../model/error.ts';
import { abortable } from '../node/abort.ts';
import type { CloseReason } from '../node/api.ts';
import { internalsOf } from '../node/internals.ts';
import { startAgent } from './daemon/agent.ts';
import type { Agent } from './daemon/agent.ts';
import { AgentConsole } from './daemon/agent-console.ts';
import { componentLogger } from './daemon/component-logger.ts';
import { joinUntilItWorks } from './daemon/joining.ts';
import { ConfigLoader } from './daemon/load-config.ts';
import { notifyReady } from './daemon/notify-ready.ts';
import { recordReload, reload } from './daemon/reload.ts';
import type { Reloaded } from './daemon/reload.ts';
import type { AgentHost } from './agent-host.ts';
import type { AgentFlags } from './config/agent-flags.ts';
import { configError } from './config/config-error.ts';
import type { ResolvedAgent } from './config/resolve-config.ts';
import { expiryWarnings } from './config/resolve-http.ts';
import type { AgentSignal } from './process-signals.ts';

export type AgentCommandLine = Pick<AgentFlags, 'files' | 'flags'>;

/** Time limit for leaving the cluster after a signal, as in Serf. */
export const gracefulLeaveMsMax = 3_000;

/** Runs an agent until it stops, and resolves to the exit code. Rejects only if there is a bug. */
export async function runAgent(flags: AgentCommandLine, host: AgentHost): Promise<number> {
  const console = new AgentConsole(host);
  const signals = new Subject<AgentSignal>();
  const stop = new AbortController();
  const starting = new Starting({ signals, console, stop });
  const subscription = host.signals.subscribe(signals);
  const running = new Deferred<RunningAgent>();
  try {
    const loader = new ConfigLoader(flags, host);
    const resolved = await abortable(loader.load(), stop.signal);
    const reloadOnRequest = async (): Promise<void> => (await running.promise).reload();
    const setting = { resolved, host, console, signal: stop.signal, reload: reloadOnRequest };
    const agent = await startAgent(setting);
    if (stop.signal.aborted) {
      await agent.close();
      return 1;
    }
    const started = new RunningAgent({ agent, loader, host, console, signals, stop, resolved });
    running.resolve(started);
    return await started.run(starting.end());
  } catch (error) {
    if (starting.wasStopped) return 1;
    if (!FolkmootError.is(error)) throw error;
    console.complain(error.message);
    return 1;
  } finally {
    running.reject(new Error('The agent has not started.'));
    stop.abort();
    subscription.unsubscribe();
  }
}

type Stop = Extract<AgentSignal, 'SIGINT' | 'SIGTERM' | 'SIGALRM'>;

const isStop = (signal: AgentSignal): signal is Stop => signal in signalNames;

interface Stopping {
  readonly signals: Observable<AgentSignal>;
  readonly console: AgentConsole;
  readonly stop: AbortController;
}

/** Handles the signals during the start. A stop signal aborts the start, and any other signal waits for its end. */
class Starting {
  wasStopped = false;
  readonly #postponed = new Set<AgentSignal>();
  readonly #subscription: Subscription;

  constructor({ signals, console, stop }: Stopping) {
    this.#subscription = signals.subscribe((signal) => {
      if (!isStop(signal)) return void this.#postponed.add(signal);
      console.announce(`Caught signal: ${signalNames[signal]}`);
      this.wasStopped = true;
      return stop.abort();
    });
  }

  /** Returns the signals that have waited. */
  end(): Iterable<AgentSignal> {
    this.#subscription.unsubscribe();
    return this.#postponed;
  }
}

interface RunningParts extends Stopping {
  readonly agent: Agent;
  readonly loader: ConfigLoader;
  readonly host: AgentHost;
  readonly resolved: ResolvedAgent;
}

type End =
  | { readonly kind: 'signal'; readonly signal: Stop }
  | { readonly kind: 'closed'; readonly reason: CloseReason }
  /** A client asked the agent to leave. */
  | { readonly kind: 'left' }
  | { readonly kind: 'joins-exhausted' };

class RunningAgent {
  readonly #parts: RunningParts;
  #settings: Reloaded;
  /** The warnings about the current configuration. A reload prints only new warnings. */
  #warnings: readonly string[];
  #reloaded: Promise<void> = Promise.resolve();

  constructor(parts: RunningParts) {
    this.#parts = parts;
    this.#settings = parts.resolved;
    this.#warnings = parts.resolved.warnings;
  }

  /** `postponed` are the signals that arrived during the start. */
  async run(postponed: Iterable<AgentSignal>): Promise<number> {
    const { agent, host, signals, resolved } = this.#parts;
    const others = merge(postponed, signals).subscribe((signal) => this.#hear(signal));
    void notifyReady(agent, host, resolved.join); // Never rejects.
    try {
      return await this.#exitCode(await firstValueFrom(this.#end$()));
    } finally {
      others.unsubscribe();
      await agent.close();
    }
  }

  #end$(): Observable<End> {
    const { agent, signals } = this.#parts;
    return merge(
      signals.pipe(
        filter(isStop),
        map((signal) => ({ kind: 'signal' as const, signal })),
      ),
      from(agent.node.closed).pipe(map((reason) => ({ kind: 'closed' as const, reason }))),
      from(agent.left).pipe(map(() => ({ kind: 'left' as const }))),
      from(this.#retryJoin()).pipe(
        filter((hasJoined) => !hasJoined),
        map(() => ({ kind: 'joins-exhausted' as const })),
      ),
    );
  }

  async #retryJoin(): Promise<boolean> {
    const { agent, host, stop, resolved } = this.#parts;
    const { join: plan } = resolved;
    if (!plan.hasRetry) return true;
    const log = componentLogger(agent.log.logger, 'agent');
    const { node } = agent;
    const { pause } = host;
    try {
      const { signal } = stop;
      return await joinUntilItWorks({ seeder: internalsOf(node).seeder, log, plan, pause, signal });
    } catch (error) {
      // Ignore a failed join if the agent is already stopping.
      if (stop.signal.aborted || node.state !== 'alive') return true;
      throw error;
    }
  }

  async #exitCode(end: End): Promise<number> {
    const { console } = this.#parts;
    switch (end.kind) {
      case 'signal':
        return this.#stopBy(end.signal);
      case 'left':
        return 0;
      case 'joins-exhausted':
        console.complain(
          'maximum retry join attempts made, exiting. See the log for why each failed.',
        );
        return 1;
      case 'closed': {
        const { reason } = end;
        if (reason.kind === 'shutdown') return 0;
        console.complain(reason.error.message);
        // Exit with 0 after losing a name conflict, as Serf does. A non-zero code would make a supervisor restart the
        // agent, which would cause the same conflict again.
        return reason.error.code === 'ERR_NAME_CONFLICT' ? 0 : 1;
      }
      default:
        return end satisfies never;
    }
  }

  async #stopBy(signal: Stop): Promise<number> {
    const { console } = this.#parts;
    console.announce(`Caught signal: ${signalNames[signal]}`);
    // A restart needs a signal of its own: SIGINT and SIGTERM may be set to leave, and exit with 1 if they do not.
    if (signal === 'SIGALRM') return 0;
    const { leaveOnTerminate, skipLeaveOnInterrupt } = this.#settings;
    const isGraceful = signal === 'SIGINT' ? !skipLeaveOnInterrupt : leaveOnTerminate;
    return isGraceful ? this.#leave() : 1;
  }

  async #leave(): Promise<number> {
    const { agent, host, signals, stop, console } = this.#parts;
    const waiting = new AbortController();
    const again = signals.pipe(filter(isStop)).subscribe(() => waiting.abort());
    const timeUp = host.pause(gracefulLeaveMsMax, waiting.signal).then(
      () => 'late' as const,
      () => 'again' as const,
    );
    // Print this message only after subscribing to signals. A program might react to the message by sending a second
    // signal at once.
    console.announce('Gracefully shutting down agent...');
    stop.abort();
    componentLogger(agent.log.logger, 'agent').info({}, 'requesting graceful leave from Serf');
    try {
      const left = agent.node.leave().then(() => 'left' as const);
      const outcome = await Promise.race([left, timeUp]);
      if (outcome === 'late') console.complain('The leave took too long: shutting down without.');
      return outcome === 'left' ? 0 : 1;
    } catch (error) {
      console.complain(`Error: ${errorMessage(error)}`);
      return 1;
    } finally {
      again.unsubscribe();
      waiting.abort();
    }
  }

  #hear(signal: AgentSignal): void {
    const { agent, host } = this.#parts;
    switch (signal) {
      case 'SIGHUP':
        // Do not catch a rejection here. This promise rejects only if there is a bug.
        void this.#reloadOnSignal();
        return;
      case 'SIGUSR1':
      case 'SIGUSR2':
        host.err(agent.metrics.dump());
        return;
      case 'SIGINT':
      case 'SIGTERM':
      case 'SIGALRM':
        return;
      default:
        signal satisfies never;
    }
  }

  /**
   * Reads the configuration again and applies it. Reloads run one after another.
   *
   * @throws FolkmootError if any part of it was not applied. The operator has already been told why.
   */
  reload(): Promise<void> {
    const reloaded = this.#reloaded.then(() => this.#reload());
    this.#reloaded = reloaded.catch(() => undefined);
    return reloaded;
  }

  async #reloadOnSignal(): Promise<void> {
    this.#parts.console.announce('Caught signal: hangup');
    try {
      await this.reload();
    } catch (error) {
      if (!FolkmootError.is(error)) throw error;
    }
  }

  async #reload(): Promise<void> {
    const { agent, loader, host, console } = this.#parts;
    console.announce('Reloading configuration...');
    const faults: string[] = [];
    try {
      const resolved = await loader.load();
      for (const text of resolved.warnings)
        if (!this.#warnings.includes(text)) console.complain(text);
      for (const text of expiryWarnings(resolved.http, host.now())) console.complain(text);
      this.#warnings = resolved.warnings;
      this.#settings = await reload(agent, resolved, (text) => {
        faults.push(text);
        console.complain(text);
      });
    } catch (error) {
      faults.push(errorMessage(error));
      if (FolkmootError.is(error)) console.complain(`Failed to reload configs: ${error.message}`);
      throw error;
    } finally {
      recordReload(agent, faults);
    }
    if (faults.length > 0) throw configError('The reload has failed in part', faults.join('; '));
    agent.log.logger.info({ component: 'agent' }, 'configuration reloaded');
  }
}

const signalNames: Readonly<Record<Stop, string>> = {
  SIGINT: 'interrupt',
  SIGTERM: 'terminated',
  SIGALRM: 'alarm clock',
};
