/** Event handlers for a test, with a temporary directory. */

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

import type { EventHandlers, EventHandlersOptions } from '../../../src/agent/agent-parts.ts';
import { openEventHandlers } from '../../../src/agent/handlers/event-handlers.ts';
import type { HandlerLimits } from '../../../src/agent/handlers/handler-limits.ts';
import { handlerLimits } from '../../../src/agent/handlers/handler-limits.ts';
import { makeFolder, removeFolder } from '../../support/machine/temporary-folder.ts';
import { KeptLog } from '../../support/agents/handler-events.ts';
import { waitFor } from '../../support/results/wait-for.ts';

/** Handlers, what they log and count, and a directory in which their scripts write. */
export class Setup implements AsyncDisposable {
  readonly log = new KeptLog();
  readonly counts = new Map<string, number>();
  readonly samples: [string, number][] = [];
  readonly path: string;
  readonly handlers: EventHandlers;
  tags = new Map([
    ['role', 'ourrole'],
    ['dc', 'east-aws'],
    ['bad-tag', 'bad'],
  ]);

  constructor(
    path: string,
    specs: readonly string[],
    options: Partial<EventHandlersOptions>,
    limits: Partial<HandlerLimits>,
  ) {
    this.path = path;
    const all: EventHandlersOptions = {
      specs,
      self: () => ({ name: 'ourname', tags: this.tags }),
      environment: { ...process.env, os_env_var: 'os-env-foo', OUT: join(path, 'out') },
      timeoutMs: 0,
      concurrency: 1,
      logger: this.log.logger,
      metrics: {
        isSent: false,
        count: (name, value = 1) => this.counts.set(name, (this.counts.get(name) ?? 0) + value),
        sample: (name, value) => this.samples.push([name, value]),
        gauge: () => undefined,
        dump: () => '',
        close: () => Promise.resolve(),
      },
      ...options,
    };
    this.handlers = openEventHandlers(all, { ...handlerLimits, ...limits });
  }

  out(name = 'out'): Promise<string> {
    return readFile(join(this.path, name), 'utf8').catch(() => '');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.handlers.close();
    await removeFolder(this.path);
  }
}

export async function setUp(
  specs: readonly string[],
  options: Partial<EventHandlersOptions> = {},
  limits: Partial<HandlerLimits> = {},
): Promise<Setup> {
  return new Setup(makeFolder(), specs, options, limits);
}

export async function expectLogged(on: Setup, line: string | RegExp): Promise<void> {
  const isMeant = (one: string): boolean =>
    typeof line === 'string' ? one === line : line.test(one);
  await waitFor(() => on.log.lines.some(isMeant), { describe: `the log has ${line}`, everyMs: 10 });
}
