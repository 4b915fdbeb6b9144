/** Shows who avoids an instance, and the command that takes it out. */

import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';

import type { AvoidedInstance, AvoidingCaller } from '../src/model/services/avoidance.ts';
import { placeOf } from '../src/model/services/place.ts';
import type { ShownInstance } from '../src/ports/ui/protocol.ts';
import { shellQuoted } from '../src/utils/shell-quoted.ts';
import type { ShownCluster } from './cluster.ts';
import { countText } from './parts.tsx';
import { useAnswer } from './use-answer.ts';
import type { Loaded } from './use-answer.ts';

/** All callers that avoid an instance, by its place. */
export type Callers = ReadonlyMap<string, readonly AvoidingCaller[]>;

/** The agent does not ask the callers more often than this. */
const againMs = 5_000;

export function useCallers(service: string, instances: readonly ShownInstance[]): Loaded<Callers> {
  const cause = instances.flatMap(({ avoidance }) => avoidance?.text ?? []).join();
  const pollMs = cause === '' ? 0 : againMs;
  const loaded = useAnswer<readonly AvoidedInstance[]>('callers', { service }, pollMs, cause);
  const value = useMemo(
    () => loaded.value && new Map(loaded.value.map((each) => [placeOf(each), each.callers])),
    [loaded.value],
  );
  return { ...loaded, value };
}

/** Until the callers have answered, an avoided instance looks well. */
export function Asking({ cluster }: { readonly cluster: ShownCluster }): JSX.Element | null {
  return cluster.isAsking ? <p class="sum">Asking the callers …</p> : null;
}

export function callerListText(callers: readonly AvoidingCaller[]): string {
  return callers.map(({ node, reason }) => `${node} (${reason})`).join(', ');
}

interface AvoidedProps {
  readonly instance: ShownInstance;
  /** `undefined` until they are loaded. */
  readonly callers: readonly AvoidingCaller[] | undefined;
}

export function Avoided({ instance, callers }: AvoidedProps): JSX.Element {
  const { node, id, mode, nodeStatus } = instance;
  return (
    <div class="avoided">
      {mode === 'serving' && nodeStatus !== 'failed' && (
        <p>
          <span class="also">To take it out: </span>
          <code>{`folkmoot maint -node=${shellQuoted(node)} -service=${shellQuoted(id)} -enable`}</code>
        </p>
      )}
      {callers !== undefined && callers.length > 1 && (
        <details>
          <summary>All {countText(callers.length)} callers that avoid it</summary>
          {callerListText(callers)}
        </details>
      )}
    </div>
  );
}
