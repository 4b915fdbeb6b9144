/** Undici, grpc-js, OpenTelemetry and Fastify are optional: only the subpath that is about one of them may need it. */

import { describe, expect, it } from 'vitest';

import { importsOf, typeScriptFiles } from '../tidy/tree.ts';

const peers = ['undici', '@grpc/grpc-js', '@opentelemetry/api', 'fastify'];

/** The folder that loads a peer. Fastify is never loaded: the user's own server is given. */
const loaders: Readonly<Record<string, string>> = {
  undici: 'undici',
  '@grpc/grpc-js': 'grpc',
  '@opentelemetry/api': 'opentelemetry',
};

describe('an optional peer', () => {
  it.each(peers)('%s is loaded by nothing but its own subpath', (peer) => {
    const loading = typeScriptFiles('src')
      .filter((file) => importsOf(file).some(({ from, isType }) => from === peer && !isType))
      .map(({ path }) => path.split('/')[2]);
    expect([...new Set(loading)]).toEqual(peer in loaders ? [loaders[peer]] : []);
  });
});
