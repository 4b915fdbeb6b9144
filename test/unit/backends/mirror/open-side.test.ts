import { expect, it } from 'vitest';

import { openSide } from '../../../../src/backends/mirror/open-side.ts';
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
])('opening a side of a mirror refuses %s', async (url, reason) => {
  const opening = openSide(url, tools);
  await expect(opening).rejects.toMatchObject({
    code: 'ERR_OPTION',
    message: expect.stringMatching(reason),
  });
});

it('opening a side of a mirror refuses a CA file that has no end', async () => {
  const endless = { ...tools, environment: { CONSUL_CACERT: '/dev/zero' } };
  await expect(openSide('consul://a?tls=true', endless)).rejects.toThrow(
    'more than the 1048576 bytes',
  );
});
