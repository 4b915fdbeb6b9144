import { describe, expect, it } from 'vitest';
import { Harness } from '../../../support/engine/harness.ts';
import type { Call } from '../../../support/engine/harness.ts';
import { alive } from '../../../support/engine/messages.ts';

const emit = (node: Harness, number: number): Call =>
  node.command({
    kind: 'user-event',
    name: `event ${number}`,
    payload: new Uint8Array(200),
    coalesce: false,
  });

/** A node that has said so much at once that the members cannot be told of more yet. */
function congested(): { readonly node: Harness; readonly commands: readonly Call[] } {
  const node = new Harness({ probeIntervalMs: 10_000_000 });
  node.hear('b', alive('b'), alive('c'), alive('d'));
  node.advance(10_000);
  node.clear();
  const commands = Array.from({ length: 400 }, (_, number) => emit(node, number));
  return { node, commands };
}

describe('events of this node', () => {
  it('wait until those before them are out, and keep their order', () => {
    const { node, commands } = congested();
    const answered = commands.filter((call) => call.result !== undefined);
    expect(answered.length).toBeLessThan(commands.length);
    expect(answered).toEqual(commands.slice(0, answered.length));
    node.advance(5_000);
    const results = commands.map((call) => call.result);
    expect(results.every((result) => result?.ok)).toBe(true);
    const names = node.sentOf('user-event').map(({ name }) => name);
    expect([...new Set(names)]).toEqual(commands.map((_, number) => `event ${number}`));
  });

  it('never wait at a node that is alone', () => {
    const node = new Harness();
    const commands = Array.from({ length: 400 }, (_, number) => emit(node, number));
    expect(commands.every((call) => call.result?.ok)).toBe(true);
  });

  it('are refused once too many wait', () => {
    const { node } = congested();
    const late = Array.from({ length: 1_000 }, (_, number) => emit(node, 400 + number));
    expect(late.at(-1)?.result).toMatchObject({
      ok: false,
      error: { code: 'ERR_OVERLOAD', details: { eventsWaitingMax: 512 } },
    });
  });

  it('that wait when the node leaves are refused with its state', () => {
    const { node, commands } = congested();
    node.command({ kind: 'leave' });
    expect(commands.at(-1)?.result).toMatchObject({
      ok: false,
      error: { code: 'ERR_STATE' },
    });
  });
});
