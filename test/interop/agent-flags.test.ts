/** Every flag and key of the real Go agent exists in Folkmoot. */
// @module-tag long

import { execFile } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { expect, it } from 'vitest';

import { agentFlagsHelp, parseAgentFlags } from '../../src/agent/config/agent-flags.ts';
import { configKeys } from '../../src/agent/config/config-keys.ts';
import type { ConfigKey } from '../../src/agent/config/config-key.ts';
import { decodeConfig } from '../../src/agent/config/decode-config.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import type { Peer } from '../support/machine/peers.ts';
import { temporaryFolder } from '../support/machine/temporary-folder.ts';

const run = promisify(execFile);

/** What a command says, however it ends. */
async function textOf(file: string, ...args: readonly string[]): Promise<string> {
  const { stdout, stderr } = await run(file, args, { timeout: 60_000 }).catch((error: unknown) => {
    return error as { readonly stdout: string; readonly stderr: string };
  });
  return stdout + stderr;
}

/** The flags that its help tells of. */
async function flagsOf({ binary }: Peer): Promise<readonly string[]> {
  const help = await textOf(binary, 'agent', '--help');
  return [...help.matchAll(/^ {2}-([a-z][\w-]*)/gm)].map(([, flag = '']) => flag);
}

/** A value that each flag takes, and both agents take. */
const examples: Readonly<Record<string, string>> = {
  'broadcast-timeout': '7s',
  'retry-interval': '45s',
  'retry-max': '3',
  protocol: '5',
  tag: 'role=web',
};

const keys: readonly ConfigKey[] = Object.values(configKeys);
const serfs = keys.filter(({ inSerf }) => inSerf === true);

/** Values of each kind, as a file has them. */
const values: Readonly<Record<ConfigKey['kind'], unknown>> = {
  text: 'x',
  bool: true,
  integer: 5,
  duration: '30s',
  texts: ['x'],
  tags: { a: 'b' },
  mdns: {},
  services: [],
  checks: [],
};

/** Newer than the agents here: of the latest source. */
const newerKeys = new Set(['mdns', 'mdns_interface', 'mdns_disable_ipv4', 'mdns_disable_ipv6']);

describeWithPeers('the configuration of the Go agent', (peer) => {
  it('has no flag that Folkmoot refuses, with a value or as a switch', async () => {
    const flags = await flagsOf(peer);
    expect(flags.length).toBeGreaterThan(25);
    for (const flag of flags) {
      // Which ones are switches, Go's parser says. (No agent begins: there is no such file.)
      const said = await textOf(peer.binary, 'agent', '-config-file=/nowhere/a.json', `-${flag}`);
      expect(said).toMatch(/flag needs an argument|no such file/);
      const wantsValue = said.includes('flag needs an argument');
      const args = wantsValue ? [`-${flag}`, examples[flag] ?? 'x'] : [`--${flag}`];
      const isTaken = () => parseAgentFlags([...args, '-role=end']);
      expect(isTaken, flag).not.toThrow();
      // The flag after it is read as one: it took exactly its own value.
      expect(isTaken().flags.at(-1), flag).toEqual({ where: '-role', config: { role: 'end' } });
      expect(agentFlagsHelp()).toMatch(new RegExp(`^  -${flag}[ =]`, 'm'));
    }
  });

  it('has every key that Folkmoot marks as Serf’s, and Folkmoot accepts each unchanged', async () => {
    using folder = temporaryFolder();
    // The bogus ends each try at once, and Go names every key that it does not know.
    const file = join(folder.path, 'keys.json');
    const all = Object.fromEntries(serfs.map(({ name, kind }) => [name, values[kind]]));
    await writeFile(file, JSON.stringify({ ...all, bogus: 1 }));
    const said = await textOf(peer.binary, 'agent', `-config-file=${file}`);
    const invalid = /has invalid keys: (?<names>.*)/.exec(said)?.groups?.['names']?.split(', ');
    expect(invalid, said).toContain('bogus');
    // This key came with Serf 0.10. The version is unknown for an agent from `PATH`.
    const isOld = !(await readFile(peer.binary, 'latin1')).includes('"validate_node_names"');
    expect((invalid ?? []).filter((name) => name !== 'bogus' && !newerKeys.has(name))).toEqual(
      isOld ? ['validate_node_names'] : [],
    );
    expect(() => decodeConfig(JSON.stringify(all), file)).not.toThrow();
  });

  it('has no key that Folkmoot does not know', async () => {
    // The tags of its structures are in the program.
    const program = await readFile(peer.binary, 'latin1');
    const names = [...program.matchAll(/mapstructure:"([a-z_0-9]+)"/g)].map(([, name]) => name);
    expect(names.length).toBeGreaterThan(35);
    const known = new Set(keys.map(({ name }) => name));
    expect(
      names.filter((name = '') => !known.has(name) && !name.startsWith('disable_ipv')),
    ).toEqual([]);
  });
});
