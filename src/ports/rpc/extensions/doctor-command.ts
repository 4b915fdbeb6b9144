/** `folkmoot-doctor`: tests the connections to other members, and checks this node's own statistics. */

import { Disputes } from '../../../diagnostics/doctor/disputes.ts';
import type { Examination } from '../../../diagnostics/doctor/examination.ts';
import { examine } from '../../../diagnostics/doctor/examine.ts';
import { peersDefault, peersMax } from '../../../diagnostics/doctor/limits.ts';
import { receiveVisits } from '../../../diagnostics/doctor/visit.ts';
import { parseInteger } from '../../../options/parse-option.ts';
import type { FolkmootNode } from '../../../node/api.ts';
import type { ServiceRegistry } from '../../../registry/service-registry.ts';
import type { RpcExtension } from '../server/extensions.ts';
import { fieldsOf } from './request-body.ts';

/** Creates the command `folkmoot-doctor`. Also makes this node answer the connection tests of other members. */
export function doctorCommand(
  node: FolkmootNode,
  registry: () => ServiceRegistry | undefined,
  isAgent = false,
): RpcExtension {
  const disputes = new Disputes(node);
  receiveVisits(node);
  let running: Promise<Examination> | undefined;
  return {
    ask: (body) => {
      const { peers = peersDefault } = fieldsOf(body);
      const count = parseInteger('peers', peers, { min: 1, max: peersMax });
      // Concurrent requests share one diagnosis, because two diagnoses would distort each other's packet counters.
      running ??= examine({ node, registry: registry(), disputes, count, isAgent }).finally(() => {
        running = undefined;
      });
      return running;
    },
  };
}
