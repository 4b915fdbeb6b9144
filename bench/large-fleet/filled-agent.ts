/** An agent of Consul or of Folkmoot that knows many members, each with ten services. */

import type { Resources } from '../../test/support/processes/resources.ts';
import { startBuild, startConsul, whenAnswering } from '../consul/asked-agent.ts';
import type { AskedAgent, BuildAgent } from '../consul/asked-agent.ts';
import type { Build } from '../harness/builds.ts';
import { until } from '../harness/pause.ts';
import { Fleet } from '../readers/fleet.ts';
import { crowdName } from '../rpc/crowd.ts';

type Status = 'passing' | 'critical';

export interface FilledAgent {
  readonly agent: AskedAgent;
  /** Changes the check of a member's instance of `web`. */
  setStatus(this: void, member: number, status: Status): Promise<void>;
}

const servicesEach = 10;
const tags = ['v2', 'eu'];
const port = 8_080;
const deadlineMs = 300_000;

/** All members offer `web`, and nine of ninety other services. */
function servicesOf(member: number): readonly string[] {
  const others = Array.from({ length: servicesEach - 1 }, (_, at) => `other-${member % 10}-${at}`);
  return ['web', ...others];
}

function metaOf(member: number): Readonly<Record<string, string>> {
  return { build: `build-${member}` };
}

export async function filledBuild(
  resources: Resources,
  build: Build,
  members: number,
): Promise<FilledAgent & { readonly agent: BuildAgent; readonly fleet: Fleet }> {
  const agent = resources.add(await startBuild(build));
  await whenAnswering(agent);
  const checks = [{ name: 'http', status: 'passing', kind: 'http' }] as const;
  const fleet = new Fleet(
    (member) => ({ port, tags, meta: new Map(Object.entries(metaOf(member))), checks }),
    servicesOf,
  );
  resources.add({ [Symbol.asyncDispose]: async () => fleet.close() });
  await fleet.start(Number(agent.gossip.split(':').at(-1)));
  await fleet.join(members);
  const url = `http://${agent.http}/v1/health/node/${crowdName(members - 1)}`;
  const hasLast = async (): Promise<boolean> =>
    ((await (await fetch(url)).json()) as readonly unknown[]).length > servicesEach;
  if (!(await until(hasLast, deadlineMs, 200))) throw new Error('not all instances are found');
  return { agent, fleet, setStatus: (member, status) => fleet.setStatus(member, status) };
}

export async function filledConsul(resources: Resources, members: number): Promise<FilledAgent> {
  const agent = resources.add(await startConsul());
  await whenAnswering(agent);
  const write = async (operations: readonly object[]): Promise<void> => {
    const body = JSON.stringify(operations);
    const response = await fetch(`http://${agent.http}/v1/txn`, { method: 'PUT', body });
    const text = await response.text();
    if (!response.ok) throw new Error(text);
  };
  for (let member = 0; member < members; member += 1) await write(operationsOf(member));
  return { agent, setStatus: (member, status) => write([checkOperation(member, 'web', status)]) };
}

function operationsOf(member: number): readonly object[] {
  const Node = crowdName(member);
  const Address = `127.1.${member >> 7}.${1 + (member & 127)}`;
  return [
    { Node: { Verb: 'set', Node: { Node, Address } } },
    // This check stands in for `serfHealth`. Consul removes a node that has that check and does not gossip.
    checkOperation(member, '', 'passing'),
    ...servicesOf(member).flatMap((ID) => {
      const Service = { ID, Service: ID, Port: port, Tags: tags, Meta: metaOf(member) };
      return [{ Service: { Verb: 'set', Node, Service } }, checkOperation(member, ID, 'passing')];
    }),
  ];
}

function checkOperation(member: number, ServiceID: string, Status: Status): object {
  const id = `check-${ServiceID}`;
  const Check = { Node: crowdName(member), CheckID: id, Name: id, ServiceID, Status };
  return { Check: { Verb: 'set', Check } };
}
