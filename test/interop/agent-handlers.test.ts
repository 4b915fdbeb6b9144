/** A script with event handlers runs unchanged under a Go agent and a Folkmoot agent: both record the same. */
// @module-tag long

import { chmod, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { Resources } from '../support/processes/resources.ts';
import { startGoAgent } from '../support/agents/go-agent.ts';
import type { GoAgent } from '../support/agents/go-agent.ts';
import { startFolkmootAgent } from '../support/agents/folkmoot-agent.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import type { Peer } from '../support/machine/peers.ts';
import { makeFolder, removeFolder } from '../support/machine/temporary-folder.ts';
import { waitFor } from '../support/results/wait-for.ts';

/** Writes down everything that it is told, and answers queries by their names. */
const script = `#!/bin/sh
cd "$(dirname "$0")"
{
  echo "event $SERF_EVENT"
  env | grep '^SERF_' | sort
  echo "input $#"
  cat
  echo "end"
} >>"record-$SERF_SELF_NAME"
case "$SERF_QUERY_NAME" in
  ask) echo out; echo err >&2; echo "again $SERF_TAG_DC" ;;
  fail) echo out; exit 1 ;;
  large) head -c 2000 /dev/zero | tr '\\0' x ;;
  long) seq 1 3000 ;;
esac
`;

/** The script in a place of its own, which goes when the test does. */
class Place implements AsyncDisposable {
  readonly path: string;

  constructor(path: string) {
    this.path = path;
  }

  get script(): string {
    return join(this.path, 'handler.sh');
  }

  /** What was recorded under this name, an entry for each event; their own names are made the same. */
  async records(name: string): Promise<readonly string[]> {
    const text = await readFile(join(this.path, `record-${name}`), 'utf8').catch(() => '');
    // The script is still writing what follows the last `end`.
    return text
      .replaceAll(`SERF_SELF_NAME=${name}`, 'SERF_SELF_NAME=self')
      .split(/^end\n/m)
      .slice(0, -1)
      .map(sortTags);
  }

  /** Those that are about this, each once: a Go agent repeats updates when it tells of others. */
  async about(name: string, what: string): Promise<readonly string[]> {
    const records = await this.records(name);
    return [...new Set(records.filter((record) => record.includes(what)))].sort();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await removeFolder(this.path);
  }
}

/** The order of tags in a member's line is random in Go. */
function sortTags(record: string): string {
  return record.replaceAll(
    /\t([^\t\n]*)$/gm,
    (_line, tags: string) => `\t${tags.split(',').sort().join(',')}`,
  );
}

/** A Go agent and a Folkmoot agent with the same handler and tags, and a third that makes things happen. */
async function cluster(
  resources: Resources,
  peer: Peer,
  more: Readonly<Record<string, unknown>> = {},
) {
  const place = resources.add(new Place(makeFolder()));
  await writeFile(place.script, script);
  await chmod(place.script, 0o755);
  const tags = { role: 'web', dc: 'east', 'bad-tag': 'ü =x' };
  const config = { event_handlers: [place.script], tags, ...more };
  const go = resources.add(await startGoAgent({ peer, name: 'go', config }));
  const folkmoot = resources.add(
    await startFolkmootAgent({ name: 'folkmoot', config, flags: [`-join=${go.address}`] }),
  );
  for (const [name, other] of [
    ['go', 'folkmoot'],
    ['folkmoot', 'go'],
  ] as const) {
    await waitFor(async () => (await place.about(name, `${other}\t`)).length, {
      describe: `${name} records that ${other} is here`,
    });
  }
  const third = await startGoAgent({
    peer,
    name: 'third',
    tags: { role: 'db' },
    join: [folkmoot.address],
  });
  resources.add(third);
  return { place, third };
}

/** Waits until both have recorded something about this, and both the same. */
async function expectSame(place: Place, what: string): Promise<readonly string[]> {
  return waitFor(
    async () => {
      const [go, folkmoot] = await Promise.all(
        ['go', 'folkmoot'].map((name) => place.about(name, what)),
      );
      expect(go).not.toEqual([]);
      expect(folkmoot).toEqual(go);
      return go;
    },
    { describe: `both record the same about ${JSON.stringify(what)}` },
  );
}

/** A Go agent waits until the time is up, whoever has answered. */
async function ask(agent: GoAgent, timeout: string, ...query: readonly string[]): Promise<object> {
  const text = await agent.serf('query', '-format=json', `-timeout=${timeout}`, ...query);
  const { Responses } = JSON.parse(text) as { Responses: Record<string, string> | null };
  return Responses ?? {};
}

describeWithPeers('the same script', (peer) => {
  it('gets the same input from both agents for members that join, change and leave', async () => {
    await using resources = new Resources();
    const { place, third } = await cluster(resources, peer);
    expect(await expectSame(place, 'third\t127.0.0.1\tdb\trole=db\n')).toHaveLength(1);
    await third.setTags({ role: 'cache', b: '1', a: '2' });
    await expectSame(place, 'third\t127.0.0.1\tcache\ta=2,b=1,role=cache\n');
    await third.leave();
    await expectSame(place, 'member-leave\n');
  });

  it('gets the same names, times and payloads of events from both agents', async () => {
    await using resources = new Resources();
    const { place, third } = await cluster(resources, peer);
    await third.emit('deploy', 'v1.2 ü');
    await third.emit('bare');
    await third.serf('event', '-coalesce=true', 'two words', 'a\nb\n');
    const [deploy] = await expectSame(place, 'SERF_USER_EVENT=deploy\n');
    expect(deploy).toMatch(
      /^event user\nSERF_EVENT=user\nSERF_SELF_NAME=self\nSERF_SELF_ROLE=web\nSERF_TAG_BAD_TAG=ü =x\nSERF_TAG_DC=east\nSERF_TAG_ROLE=web\nSERF_USER_EVENT=deploy\nSERF_USER_LTIME=\d+\ninput 0\nv1\.2 ü\n$/,
    );
    expect((await expectSame(place, 'SERF_USER_EVENT=bare\n'))[0]).toMatch(/input 0\n$/);
    expect((await expectSame(place, 'SERF_USER_EVENT=two words\n'))[0]).toMatch(/input 0\na\nb\n$/);
  });

  it('answers queries alike under both agents, and gives no answer if it fails or prints too much', async () => {
    await using resources = new Resources();
    const { place, third } = await cluster(resources, peer);
    const answer = 'out\nerr\nagain east\n';
    expect(await ask(third, '5s', 'ask', 'x')).toEqual({ go: answer, folkmoot: answer });
    expect(await ask(third, '1s', 'fail')).toEqual({});
    expect(await ask(third, '1s', 'large')).toEqual({});
    expect(await ask(third, '1s', 'silent')).toEqual({});
    for (const name of ['ask', 'fail', 'large', 'silent']) {
      expect(await expectSame(place, `SERF_QUERY_NAME=${name}\n`)).toHaveLength(1);
    }
  });

  it('answers a query with the end of a long output, if answers may be that long', async () => {
    await using resources = new Resources();
    const { third } = await cluster(resources, peer, { query_response_size_limit: 9_000 });
    const { go, folkmoot } = (await ask(third, '5s', 'long')) as Record<string, string | undefined>;
    expect(go).toHaveLength(8_192);
    expect(go).toMatch(/\n2999\n3000\n$/);
    expect(folkmoot).toBe(go);
  });

  it('is run for the same events by both, whatever filters stand before it, and in their order', async () => {
    await using resources = new Resources();
    const place = resources.add(new Place(makeFolder()));
    const file = join(place.path, 'record-');
    const filters = [
      '*',
      'member-join',
      'member-leave,member-failed',
      'member-update',
      'member-reap',
    ]
      .concat([
        'user',
        'user:deploy',
        'user:deploy,user',
        'query',
        'query:ask',
        'user:other,query:ask',
      ])
      .concat('member-failed,user:nobody');
    const handlers = filters.map((filter, index) => {
      const what = '$SERF_EVENT $SERF_USER_EVENT$SERF_QUERY_NAME';
      // A value with an equals sign in it, which only a filter before it lets through. A line a member.
      const mark = `sed "s/^/$N ${what} /" >>${file}$SERF_SELF_NAME`;
      return `${filter}=N=${index}; { cat; echo; } | cut -f1 | ${mark}`;
    });
    const config = { event_handlers: handlers };
    // The local profile sends an intent twice only, and both may go to the dead.
    const profile = 'lan';
    const go = resources.add(await startGoAgent({ peer, profile, name: 'go', config }));
    const flags = [`-profile=${profile}`, `-join=${go.address}`];
    resources.add(await startFolkmootAgent({ name: 'folkmoot', config, flags }));
    const third = resources.add(
      await startGoAgent({ peer, profile, name: 'third', join: [go.address] }),
    );
    /** Which handlers ran for what, in their order. */
    const expectRuns = (what: string, runs: readonly number[]): Promise<unknown> =>
      waitFor(
        async () => {
          for (const name of ['go', 'folkmoot']) {
            const text = await readFile(`${file}${name}`, 'utf8').catch(() => '');
            const lines = text.split('\n').filter((line) => line.endsWith(` ${what}`));
            // Go tells of an update again and again.
            const ran = [...new Set(lines.map((line) => Number.parseInt(line, 10)))];
            expect(ran, `${name} on ${what}`).toEqual(runs);
          }
          return true;
        },
        { describe: `both run ${runs.join()} on ${what}`, deadlineMs: 30_000 },
      );
    await expectRuns('member-join  third', [0, 1]);
    await third.emit('deploy', 'x');
    await expectRuns('user deploy x', [0, 5, 6, 7]);
    await third.emit('other', 'x');
    await expectRuns('user other x', [0, 5, 7, 10]);
    await third.serf('query', '-timeout=1s', 'ask', 'x');
    await expectRuns('query ask x', [0, 8, 9, 10]);
    await third.setTags({ role: 'x' });
    await expectRuns('member-update  third', [0, 3]);
    await third.kill();
    await expectRuns('member-failed  third', [0, 2, 11]);
    await go.forceLeave('third', { prune: true });
    await expectRuns('member-reap  third', [0, 4]);
  });
});
