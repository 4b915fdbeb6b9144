/** Seeds that are mistyped, that cannot run, or that belong to another cluster. */
// @module-tag long

import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import type { AddressInfo } from 'node:net';

import { describe, expect, it } from 'vitest';

import { Child } from '../../support/processes/child.ts';
import { keptWarnings } from '../../support/results/kept-log.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { at, embed, quick } from '../../support/nodes/embedded.ts';

describe.concurrent('a command', () => {
  it('that cannot start for lack of descriptors is run again later', async () => {
    const program = `
      import { closeSync, openSync } from 'node:fs';
      import { setTimeout as pause } from 'node:timers/promises';
      import { createNode } from 'folkmoot';
      const options = { bind: '127.0.0.1:0', seeds: ['exec=true'], seedIntervalMs: 100, logger: false };
      const node = await createNode(options);
      await node.ready();
      const error = async () => (await pause(20), await node.stats()).seeds[0].error;
      const used = [];
      do try { for (;;) used.push(openSync('/dev/null')); } catch {} while (!(await error()));
      console.log(await error());
      used.forEach((one) => closeSync(one));
      while (await error());
      await node.shutdown();`;
    await using child = new Child({
      prefix: ['sh', '-c', 'ulimit -n 128 && exec "$@"', 'sh'],
      command: process.execPath,
      args: ['--input-type=module', '--eval', program],
    });
    await child.ended;
    expect(child.text()).toBe('the command could not be started (EMFILE)');
    expect(child.ending).toBe('exit code 0');
  });

  it.each([
    [`'["127.0.0.1:1"]'`, '["127.0.0.1:1"]'],
    [`'[' '"127.0.0.1",' '"127.0.0.2"' ']'`, '[ "127.0.0.1",'],
  ])('that prints the JSON %s has failed, so the node waits', async (words, shown) => {
    const { warnings, logger } = keptWarnings();
    const profile = { ...quick, streamTimeoutMs: 600_000 };
    const seeds = [`exec=printf '%s\\n' ${words}`];
    await using node = await embed('a', { seeds, label: 'shop', profile, logger });
    await waitFor(async () => ((await node.stats()).seeds[0]?.lookUps ?? 0) > 1);
    expect(node.isReady).toBe(false);
    const reason = `its answer has no address, and begins with ${shown}`;
    expect(warnings).toContainEqual(expect.objectContaining({ reason }));
  });
});

it('the log and the statistics show no secret of a seed', async () => {
  const { warnings, logger } = keptWarnings();
  const seeds = [
    'https://seeds.test/list?token=hush-hush',
    `exec=sh -c 'echo "cannot use $*" >&2; exit 1' find --password hush-hush 'http://a/?k=hush-too'`,
  ];
  await using node = await embed('a', { seeds, label: 'shop', logger });
  await waitFor(() => warnings.filter((warning) => 'source' in warning).length === 2);
  const { seeds: stats } = await node.stats();
  expect(stats).toMatchObject([
    { source: 'https://seeds.test/list?token=…', error: expect.stringContaining('no host name') },
    { error: 'the command ended with exit code 1: cannot use --password … http://a/?k=…' },
  ]);
  expect(JSON.stringify([warnings, stats])).not.toContain('hush');
});

it('a URL with a path is refused as a seed, with the cause', async () => {
  await expect(embed('a', { seeds: ['http://127.0.0.1:7946/'] })).rejects.toThrow('It is a URL');
});

it('the default logger names a seed that is an HTTP port', async () => {
  await using web = createHttpServer().listen(0, '127.0.0.1');
  await once(web, 'listening');
  const seed = `127.0.0.1:${(web.address() as AddressInfo).port}`;
  const program = `
    import { createNode } from 'folkmoot';
    await createNode({ bind: '127.0.0.1:0', seeds: ['${seed}'] });`;
  await using child = new Child({
    command: process.execPath,
    args: ['--input-type=module', '--eval', program],
  });
  await waitFor(() => child.text().includes('no seed could be joined'));
  expect(child.lines).toEqual([expect.stringContaining(seed)]);
});

const encryptKey = Buffer.alloc(16, 1);

it.concurrent.each([
  ['another label', { label: 'blue' }, { label: 'green' }],
  ['no label', {}, { label: 'green' }],
  ['a label', { label: 'blue' }, {}],
  ['the same key and another label', { label: 'blue', encryptKey }, { label: 'green', encryptKey }],
])('a node whose seed has %s is refused, and both name the other', async (_, theirs, own) => {
  const [seedLog, ownLog] = [keptWarnings(), keptWarnings()];
  await using seed = await embed('seed', { ...theirs, logger: seedLog.logger });
  await using node = await embed('node', { ...own, seeds: [at(seed)], logger: ownLog.logger });
  const refusal = await waitFor(() => ownLog.warnings.find((warning) => 'failure' in warning));
  expect(refusal['failure']).toMatch(
    new RegExp(`${at(seed)}: .*the label is not the expected one.*different keys or labels`),
  );
  const drop = await waitFor(() =>
    seedLog.warnings.find(({ text }) => String(text).includes('another label')),
  );
  expect(drop['from']).toMatch(/^127\.0\.0\.1:/);
  expect((await node.stats()).seeds).toMatchObject([{ failures: [{ reason: 'remote-error' }] }]);
  expect(node.isReady).toBe(false);
});
