/** The partitions of one service: a map of which server has which, and a list of those that are not well. */

import type { JSX } from 'preact';

import { placeOf } from '../src/model/services/place.ts';
import {
  countsText,
  serverAwayReason,
  troublesOf,
} from '../src/model/services/partition-status.ts';
import type {
  PartitionCounts,
  PartitionReport,
  PartitionServer,
  PartitionStatus,
} from '../src/model/services/partition-status.ts';
import type { ShownPartitions } from '../src/ports/ui/protocol.ts';
import { roleOf, roles } from './partition-roles.ts';
import type { Role } from './partition-roles.ts';
import { countText, Mark, NodeLink, Progress, Rows, search, wordsOf } from './parts.tsx';
import type { PageRoute } from './route.ts';
import { dateText } from './time.ts';
import { useAnswer } from './use-answer.ts';

interface PartitionsProps {
  readonly service: string;
  /** The agent sends a new object after each change of the service. */
  readonly counts: PartitionCounts;
  readonly route: PageRoute;
}

/** `counts` is not enough: a freeze leaves it as it is. */
const againMs = 2_000;

const roleTexts = {
  failing: 'stuck',
  leaving: 'leaving',
  holders: 'held',
  arriving: 'arriving',
  stored: 'on disk',
};

/** What a partition can lack. The first that applies is shown. */
const lacks = ['no-holder', 'under-replicated'] as const;

export function Partitions({ service, counts, route }: PartitionsProps): JSX.Element {
  const loaded = useAnswer<ShownPartitions | null>('partitions', { service }, againMs, counts);
  const { value, cause, error } = loaded;
  // The counts come with each change, and the rest takes a request.
  const isCurrent = cause === counts && error === undefined;
  const status = value && (isCurrent ? value : { ...value, counts });
  return (
    <section class="partitions">
      <h2>Partitions</h2>
      <Progress loaded={loaded} of="the partitions" />
      {status && <Details status={status} isCurrent={isCurrent} route={route} />}
    </section>
  );
}

interface DetailsProps extends Pick<PartitionsProps, 'route'> {
  readonly status: ShownPartitions;
  /** Whether the servers and partitions in `status` were read after the latest change. */
  readonly isCurrent: boolean;
}

function Details({ status, isCurrent, route }: DetailsProps): JSX.Element {
  const words = wordsOf(route);
  const { service, count, copies, counts, servers, ignored } = status;
  const rows = [
    ...(status.partitions.some(({ conditions }) => lackOf(conditions)) ? [null] : []),
    ...byNode(servers),
  ];
  return (
    <>
      <p class="sum">
        {countText(count)} partitions, {copies} {copies === 1 ? 'copy' : 'copies'} each:{' '}
        {countsText(counts) || 'all in place'}
      </p>
      {ignored.map((one) => (
        <p key={placeOf(one)} class="sum">
          {one.node} is ignored, because {one.reason}.
        </p>
      ))}
      <Rows
        route={route}
        items={search(rows, words, (server) =>
          server === null ? `Missing ${lackText(status)}` : serverText(server, isCurrent),
        )}
        columns={['Server', 'Holds', 'Can stop', 'Partitions']}
        caption={`Partitions of ${service} by server`}
        none={rows.length === 0 ? 'No server takes part.' : 'No server matches the search.'}
        row={(server) =>
          server === null ? (
            <LackRow key="" status={status} />
          ) : (
            <ServerRow
              key={placeOf(server)}
              server={server}
              status={status}
              isCurrent={isCurrent}
            />
          )
        }
      />
      <Legend />
      <Troubles status={status} route={route} />
    </>
  );
}

function Troubles({ status, route }: Omit<DetailsProps, 'isCurrent'>): JSX.Element | null {
  const troubles = troublesOf(status).map((trouble) => ({
    ...trouble,
    reason: reasonText(trouble.reason, status),
  }));
  if (troubles.length === 0) return null;
  return (
    <Rows
      route={route}
      items={search(troubles, wordsOf(route), ({ conditions, partitions, reason }) =>
        [...conditions, partitions.join(', '), reason].join(' '),
      )}
      columns={['Status', 'Numbers', 'Reason']}
      caption={`Partitions of ${status.service} that are not well, the worst first`}
      none="No partition in trouble matches the search."
      row={({ conditions, partitions, reason }) => (
        <tr key={partitions[0]}>
          <td class="status">
            {conditions.map((condition) => (
              <div key={condition}>
                <Mark is={condition} />
              </div>
            ))}
          </td>
          <th scope="row" data-label="Partitions">
            {partitions.join(', ')}
          </th>
          <td class="trouble">{reason}</td>
        </tr>
      )}
    />
  );
}

/** The status cannot name a server that is no longer registered, but the agent's history can. */
function reasonText(reason: string, { lastGone }: ShownPartitions): string {
  if (reason !== serverAwayReason || lastGone === undefined) return reason;
  return `${reason}: ${lastGone.node} went at ${dateText(lastGone.at)}, and has not come back`;
}

function Legend(): JSX.Element {
  return (
    <p class="sum legend">
      {roles.map((role) => (
        <span key={role}>
          <svg viewBox="0 0 1 4" preserveAspectRatio="none" aria-hidden="true">
            <Cell role={role} at={0} />
          </svg>{' '}
          {roleTexts[role]}
        </span>
      ))}
      {lacks.map((lack) => (
        <span key={lack}>
          <svg viewBox="0 0 1 4" preserveAspectRatio="none" aria-hidden="true">
            <LackCell lack={lack} at={0} />
          </svg>{' '}
          {lack}
        </span>
      ))}
    </p>
  );
}

/** The status places partitions on nodes, so the instances of one node share a row. It shows the worst of them. */
function byNode(servers: readonly PartitionServer[]): readonly PartitionServer[] {
  const rows = new Map<string, PartitionServer>();
  for (const server of servers) {
    const row = rows.get(server.node) ?? { ...server, holds: 0 };
    rows.set(server.node, {
      ...(row.canStop ? server : row),
      state: row.state === 'serving' ? server.state : row.state,
      holds: row.holds + server.holds,
    });
  }
  return [...rows.values()];
}

function lackOf(conditions: PartitionReport['conditions']): string | undefined {
  return lacks.find((lack) => conditions.includes(lack));
}

function lackText({ counts }: PartitionStatus): string {
  return countsText({ ...counts, stuck: 0, moving: 0 });
}

function serverText(server: PartitionServer, isCurrent: boolean): string {
  const { node, state } = server;
  return [
    node,
    state === 'serving' ? '' : state,
    holdsText(server),
    canStopText(server, isCurrent),
  ].join(' ');
}

/** The record of a failed server still lists its partitions. */
function holdsText({ state, holds }: PartitionServer): string {
  return state === 'failed' ? `0 (had ${countText(holds)})` : countText(holds);
}

/** An operator acts on a "yes", so an outdated one is not shown. */
function canStopText({ canStop, reason }: PartitionServer, isCurrent: boolean): string {
  if (!canStop) return `no: ${reason}`;
  return isCurrent ? 'yes' : 'not known yet';
}

/** A copy that is missing has no cell in any server's row. */
function LackRow({ status }: { readonly status: PartitionStatus }): JSX.Element {
  const text = lackText(status);
  const cellOf = ({ partition, conditions }: PartitionReport): JSX.Element | undefined => {
    const lack = lackOf(conditions);
    return lack === undefined ? undefined : <LackCell key={partition} lack={lack} at={partition} />;
  };
  return (
    <tr>
      <th scope="row">Missing</th>
      <td colSpan={2}>{text}</td>
      <td class="lack">
        <svg
          viewBox={`0 0 ${status.count} 4`}
          preserveAspectRatio="none"
          role="img"
          aria-label={text}
        >
          {status.partitions.map(cellOf)}
        </svg>
      </td>
    </tr>
  );
}

interface ServerRowProps {
  readonly server: PartitionServer;
  readonly status: PartitionStatus;
  readonly isCurrent: boolean;
}

function ServerRow({ server, status, isCurrent }: ServerRowProps): JSX.Element {
  const { node, state } = server;
  const holds = holdsText(server);
  const cellOf = (report: PartitionReport): JSX.Element | undefined => {
    const role = roleOf(node, report);
    return role && <Cell key={report.partition} role={role} at={report.partition} />;
  };
  return (
    <tr>
      <th scope="row">
        <NodeLink name={node} />
        {state !== 'serving' && <span class="also"> {state}</span>}
      </th>
      <td data-label="Holds">{holds}</td>
      <td data-label="Can stop" class="can-stop">
        {canStopText(server, isCurrent)}
      </td>
      <td class="strip">
        <svg
          viewBox={`0 0 ${status.count} 4`}
          preserveAspectRatio="none"
          role="img"
          aria-label={`${node} holds ${holds} of ${status.count} partitions`}
        >
          {status.partitions.map(cellOf)}
        </svg>
      </td>
    </tr>
  );
}

/** The roles differ in shape too, for users who cannot tell the colours apart. */
const shapes = {
  failing: { y: 1, height: 2 },
  leaving: { y: 0, height: 2 },
  holders: { y: 0, height: 4 },
  arriving: { y: 2, height: 2 },
  stored: { y: 3, height: 1 },
};

function Cell({ role, at }: { role: Role; at: number }): JSX.Element {
  return (
    <rect class={role} x={at} width={0.85} {...shapes[role]}>
      <title>{`${at}: ${roleTexts[role]}`}</title>
    </rect>
  );
}

function LackCell({ lack, at }: { readonly lack: string; readonly at: number }): JSX.Element {
  return (
    <rect class={lack} x={at} width={0.85} height={lack === 'no-holder' ? 4 : 2}>
      <title>{`${at}: ${lack}`}</title>
    </rect>
  );
}
