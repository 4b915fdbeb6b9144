import { expect, it } from 'vitest';

import { openAdapter } from '../../../../src/backends/mirror/open-adapter.ts';
import { silentLogger } from '../../../../src/node/logger.ts';

const tools = {
  environment: { CONSUL_CACERT: '/nowhere/ca.pem' },
  logger: silentLogger,
  connectAgent: () => Promise.reject(new Error('no agent is needed')),
};

it.each([
  ['redis://127.0.0.1', /is not the URL of a registry: give gossip or consul:/],
  ['127.0.0.1:8500', /is not the URL of a registry/],
  ['constructor://x', /is not the URL of a registry/],
  ['consul://a b', /is not valid/],
  ['consul://a#part', /is not valid/],
  ['consul://a?datacenter=x', /has the unknown setting 'datacenter'. The settings are tls, dc/],
  ['consul://a?tls=true', /\$CONSUL_CACERT cannot be read/],
])('opening a registry of a mirror refuses %s', async (url, reason) => {
  const opening = openAdapter(url, tools);
  await expect(opening).rejects.toMatchObject({
    code: 'ERR_OPTION',
    message: expect.stringMatching(reason),
  });
});

it('opening a registry of a mirror refuses a CA file that has no end', async () => {
  const endless = { ...tools, environment: { CONSUL_CACERT: '/dev/zero' } };
  await expect(openAdapter('consul://a?tls=true', endless)).rejects.toThrow(
    'more than the 1048576 bytes',
  );
});
