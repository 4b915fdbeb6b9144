/** An agent has a key for every limit, and its messages name that key. */

import { describe, expect, it, vi } from 'vitest';

import { configKeys, keyNaming } from '../../../../src/agent/config/config-keys.ts';
import { decodeConfig } from '../../../../src/agent/config/decode-config.ts';
import { startOptions } from '../../../../src/agent/daemon/start-options.ts';
import { optionName } from '../../../../src/options/option-name.ts';
import type { OptionTable } from '../../../../src/options/option-table.ts';
import { warnOfOpenPort } from '../../../../src/node/open-port.ts';
import { limitOptions } from '../../../../src/node/options/limits.ts';
import { registryLimitOptions } from '../../../../src/registry/options/registry-options.ts';
import { resolve } from './resolve-fixture.ts';

/** Resolves a file that has one key, with the value of a limit as a user writes it. */
function resolveWith(key: string, limit: string, value: number) {
  const file = { registry: true, [key]: limit.endsWith('Ms') ? `${value}ms` : value };
  return resolve(decodeConfig(JSON.stringify(file), 'a.json'));
}

function maximums(table: OptionTable): (readonly [string, number])[] {
  return Object.entries(table).flatMap(([limit, { range }]) =>
    range?.max === undefined ? [] : [[limit, range.max] as const],
  );
}

describe('the keys for limits', () => {
  it.each(maximums(registryLimitOptions))('set %s of the registry', async (limit, max) => {
    // The node has a limit of this name too, and messages mean that one.
    const key =
      limit === 'tombstoneTimeoutMs' ? 'registry_tombstone_timeout' : optionName(limit, keyNaming);
    const { registry } = await resolveWith(key, limit, max);
    expect(registry?.limits).toMatchObject({ [limit]: max });
  });

  it.each(maximums(limitOptions))('set %s of the node', async (limit, max) => {
    const { node } = await resolveWith(optionName(limit, keyNaming), limit, max);
    expect(node.limits).toMatchObject({ [limit]: max });
  });

  it('accept 0 where it has a meaning', async () => {
    const { node } = await resolveWith('leave_propagate_delay', 'leavePropagateDelayMs', 0);
    expect(node.limits).toMatchObject({ leavePropagateDelayMs: 0 });
  });

  it('refuse a value outside the range by the name of the key', async () => {
    await expect(resolveWith('packet_bytes_max', 'packetBytesMax', 100)).rejects.toThrow(
      'a.json: packet_bytes_max: 100 is not possible. Give 1024 to 65000.',
    );
  });

  it('refuse a size of the journal or of the receive buffer by the name of the file', async () => {
    await expect(resolveWith('journal_entries_max', '', -1)).rejects.toThrow(
      'a.json: journal_entries_max: -1 is not possible. Give 1 to 10000000.',
    );
    await expect(resolveWith('receive_buffer_bytes', '', 1)).rejects.toThrow(
      'a.json: receive_buffer_bytes: 1 is not possible.',
    );
  });

  it('each have a help text', () => {
    expect(Object.values(configKeys).filter(({ help }) => help === '')).toEqual([]);
  });

  it('are named when a configured service exceeds one', async () => {
    const services = [{ service: 'web', port: 80, tags: ['a', 'b'] }];
    await expect(resolve({ services, registryTagsMax: 1 })).rejects.toThrow(
      'The limit registry_tags_max is 1, and this would be 2.',
    );
  });
});

describe("the messages of an agent's node", () => {
  const local = { bind: '127.0.0.1', advertise: '127.0.0.1' };

  it('name the key that excludes its own address', async () => {
    const resolved = await resolve({ allowedCidrs: ['10.0.0.0/8'] });
    expect(() => startOptions(resolved, local)).toThrow('Option allowed_cidrs is not valid');
  });

  it('name the key that protects its port', async () => {
    const warn = vi.fn<(fields: object, text: string) => void>();
    const logger = { debug: warn, info: warn, warn, error: warn };
    warnOfOpenPort(startOptions(await resolve({}), { ...local, logger }), {
      ip: '0.0.0.0',
      port: 1,
    });
    expect(warn.mock.lastCall?.[1]).toContain('set encrypt_key on all members');
  });
});
