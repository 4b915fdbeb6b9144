/** The secrets in a reload. An operator changes one to revoke the old one, so a reload must not pass over it. */

import { internalsOf } from '../../node/internals.ts';
import { parseKey } from '../../node/options/option-values.ts';
import { keysOf } from '../../node/options/options.ts';
import { configKeys } from '../config/config-keys.ts';
import type { ConfigName } from '../config/config-keys.ts';
import type { Agent } from './agent.ts';
import type { LoadedConfig } from './load-config.ts';

/**
 * Replaces the tokens of the HTTP port, but takes none away: a missing one is often a secret that failed to arrive.
 *
 * @throws Error if a token is missing.
 */
export function applyTokens({ http }: Agent, { http: plan }: LoadedConfig): void {
  if (http === undefined || plan === undefined) return;
  const [before, wanted] = [http.tokens$.value, plan.consul];
  http.tokens$.next({
    readToken: wanted.readToken || before.readToken,
    writeToken: wanted.writeToken || before.writeToken,
  });
  const missing = [
    ...(before.readToken && !wanted.readToken ? [configKeys.httpReadToken.name] : []),
    ...(before.writeToken && !wanted.writeToken ? [configKeys.httpWriteToken.name] : []),
  ];
  if (missing.length > 0) throw new Error(`${missing.join(', ')}. Only a restart removes a token.`);
}

/** Names the changed secrets that are not in force. */
export function unappliedSecrets(agent: Agent, config: LoadedConfig): readonly string[] {
  const names = config.changedSecrets
    .filter((name) => !isInForce(name, agent, config))
    .map((name) => configKeys[name].name);
  if (names.length === 0) return [];
  return [`The old secrets stay in force until a restart: ${names.join(', ')}.`];
}

/** @throws Error if the keyring file was edited, or cannot be read any more. */
export function checkKeyringFile(agent: Agent, { node: { keyringFile } }: LoadedConfig): void {
  if (keyringFile === undefined || hasExactly(agent, keysOf({ keyringFile }))) return;
  throw new Error(`${keyringFile} has other keys, and only a restart applies them.`);
}

function isInForce(name: ConfigName, agent: Agent, config: LoadedConfig): boolean {
  if (name === 'encryptKey' || name === 'spareKey') return hasConfiguredKeys(agent, config);
  if (name !== 'httpReadToken' && name !== 'httpWriteToken') return false;
  return agent.http === undefined || config.http !== undefined;
}

/** A rotation changes the keys of a running node, which then needs no restart. */
function hasConfiguredKeys(
  agent: Agent,
  { node: { encryptKey, keys = [] } }: LoadedConfig,
): boolean {
  const configured = encryptKey === undefined ? [] : [encryptKey, ...keys];
  return hasExactly(
    agent,
    configured.map((key) => parseKey('key', key)),
  );
}

/** The primary key comes first. The order of the others does not matter. */
function hasExactly({ node }: Agent, keys: readonly Uint8Array[]): boolean {
  const wanted = keys.map(base64);
  const present = internalsOf(node).keys().map(base64);
  return (
    wanted[0] === present[0] &&
    wanted.every((key) => present.includes(key)) &&
    present.every((key) => wanted.includes(key))
  );
}

function base64(key: Uint8Array): string {
  return Buffer.from(key).toString('base64');
}
