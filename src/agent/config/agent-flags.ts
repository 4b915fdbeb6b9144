/** Turns the flags of `folkmoot agent` and `folkmoot validate` into configuration. */

import { booleanOf } from '../../options/boolean-text.ts';
import { isHelpFlag, readFlags } from '../read-flags.ts';
import { configError } from './config-error.ts';
import { describeKey } from './config-key.ts';
import type { ConfigKey } from './config-key.ts';
import { configKeys, environmentName } from './config-keys.ts';
import type { ConfigName } from './config-keys.ts';
import type { ConfigSource } from './config-source.ts';
import { isConsulSetting } from './consul-settings.ts';
import { meantKey } from './meant-key.ts';
import { parseScalar } from './parse-scalar.ts';
import { parseTag } from './parse-tag.ts';

/** The parsed command line. The agent applies these flags again each time it reloads the configuration. */
export interface AgentFlags {
  /** Configuration files and directories, in the order given. */
  readonly files: readonly string[];
  /** The settings from flags: one configuration source per flag, in the order given. */
  readonly flags: readonly ConfigSource[];
  /** Whether to show the help instead of starting an agent. */
  readonly help: boolean;
  /** `validate -elsewhere`: the configuration is for another machine. */
  readonly isElsewhere?: true;
}

/**
 * Parses the flags. An argument that is not a flag is refused, because Serf would drop it and all flags behind it. With
 * `isValidating`, such an argument names a configuration file or folder instead. Throws `ERR_OPTION`.
 */
export function parseAgentFlags(
  args: readonly string[],
  { isValidating = false } = {},
): AgentFlags {
  const files: string[] = [];
  const flags: ConfigSource[] = [];
  let isElsewhere = false;
  let lastFlag: string | undefined;
  for (const { text, flag, value } of readFlags(args, needsValue)) {
    if (flag === undefined && !isValidating) throw strayWord(text, lastFlag);
    if (isHelpFlag(flag)) return { files, flags, help: true };
    if (flag === undefined) {
      files.push(text);
      continue;
    }
    const where = `-${flag}`;
    lastFlag = where;
    if (value === undefined && needsValue(flag)) {
      throw configError(where, `it needs a value: ${where}=…`);
    }
    const name = flagNames.get(flag);
    if (fileFlags.has(flag)) files.push(pathOf(value ?? '', where));
    else if (isValidating && flag === 'elsewhere')
      isElsewhere = parseScalar('bool', value ?? 'true', where) === true;
    else if (name === undefined) throw configError(where, unknownFlag(flag));
    else {
      const parsed = parseFlag(name, value ?? 'true', where);
      if (parsed !== undefined) flags.push({ where, config: { [name]: parsed } });
    }
  }
  return { files, flags, help: false, ...(isElsewhere && { isElsewhere }) };
}

/** Does not show the word, which is often a secret: a key behind `-encrypt= `, or the token of a seed without quotes. */
function strayWord(text: string, lastFlag: string | undefined): Error {
  if (lastFlag === undefined) {
    return configError('the first argument', 'it is not a flag. For a file, write -config-file=….');
  }
  const remedy =
    booleanOf(text) === undefined
      ? 'Remove it, or put quotes around a value that has spaces.'
      : `Write a boolean as ${lastFlag}=${text}.`;
  return configError(lastFlag, `the word behind it is not a flag. ${remedy}`);
}

function needsValue(flag: string): boolean {
  const name = flagNames.get(flag);
  return name === undefined ? fileFlags.has(flag) : configKeys[name].kind !== 'bool';
}

/** Returns the path, or throws if it is empty. An empty path usually comes from `-flag=$VAR` with `VAR` unset. */
function pathOf(text: string, where: string): string {
  if (text !== '') return text;
  throw configError(where, `it has no path. Write ${where}=/etc/folkmoot, or leave it out.`);
}

/** Parses a flag's value. If the key holds a list, the whole value is one item, even if it contains commas. */
function parseFlag(name: ConfigName, text: string, where: string): unknown {
  const { kind } = configKeys[name];
  if (kind === 'texts') return [text];
  if (kind === 'tags') return new Map([parseTag(text, where)]);
  if (kind !== 'mdns' && kind !== 'services' && kind !== 'checks')
    return parseScalar(kind, text, where);
  throw configError(where, 'this can be set in files and in the environment only.');
}

const keys: readonly (readonly [ConfigName, ConfigKey])[] = Object.entries(configKeys).map(
  ([name, key]) => [name as ConfigName, key], // `Object.entries` loses the type of the keys.
);
const flagNames: ReadonlyMap<string, ConfigName> = new Map(
  keys.flatMap(([name, { flag }]) => (flag === undefined ? [] : [[flag, name] as const])),
);
const fileFlags: ReadonlySet<string> = new Set(['config-file', 'config-dir']);

/** The flags of Consul's agent that have no key of the same name. */
const consulFlags: ReadonlySet<string> = new Set(['client', 'dev', 'dns-port', 'hcl', 'http-port']);

function unknownFlag(text: string): string {
  if (consulFlags.has(text) || isConsulSetting(text)) {
    return "this is a flag of Consul's agent. For Folkmoot's flags, run: folkmoot agent --help.";
  }
  const name = meantKey(text);
  if (name === undefined) {
    return 'there is no such flag. For a list, run: folkmoot agent --help.';
  }
  const { flag, name: fileName }: ConfigKey = configKeys[name];
  return flag === undefined
    ? `there is no such flag; set this in a file, as ${fileName}, or in the environment, as ${environmentName(name)}.`
    : `there is no such flag. Did you mean -${flag}? For a list, run: folkmoot agent --help.`;
}

/** Returns the list of flags for `--help`: sorted, one per line. */
export function agentFlagsHelp(): string {
  const lines = keys.flatMap(([, key]) =>
    key.flag === undefined
      ? []
      : [[`-${key.flag}${valueHints[key.kind] ?? ''}`, describeKey(key)] as const],
  );
  lines.push(['-config-file=path', 'a JSON file to read (repeatable)']);
  lines.push(['-config-dir=path', 'a directory whose *.json files are read (repeatable)']);
  lines.sort(([a], [b]) => (a < b ? -1 : 1));
  return lines.map(([flag, help]) => `  ${flag.padEnd(flagColumns)}${help}\n`).join('');
}

const flagColumns = 30;

const valueHints: Partial<Record<ConfigKey['kind'], string>> = {
  text: '=text',
  texts: '=text',
  integer: '=number',
  duration: '=duration',
  tags: '=key=value',
};
