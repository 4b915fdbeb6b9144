/** Tells the types of the protocol from those that users work with. The API reference lists the former last. */

import { relative } from 'node:path';
import { root } from '../tables/root.ts';
import type { Declaration } from './declarations.ts';

/** The folders and files that declare the engine's state, its facts, and the messages on the wire. */
const protocolSources: readonly string[] = [
  'src/catalogue/',
  'src/coordinates/',
  'src/core/',
  'src/wire/',
  'src/model/messages/catalogue-message.ts',
  'src/model/members/fact.ts',
  'src/model/members/lamport.ts',
  'src/model/messages/message.ts',
  'src/model/messages/refusal-report.ts',
  'src/model/messages/serf-message.ts',
  'src/ports/rpc/protocol.ts',
];

export function isOfProtocol(declaration: Declaration): boolean {
  const source = sourceOf(declaration);
  return protocolSources.some((start) => source.startsWith(start));
}

/** The file of a declaration, from the root of the repository. */
export function sourceOf({ module }: Declaration): string {
  return relative(root, module.path).replaceAll('\\', '/');
}
