/** The mode of one service of this node, from its drain, its own maintenance and that of its node. */

import type { ModeState } from '../checks/check-spec.ts';
import type { ServiceMode } from '../model/service.ts';
import { parseBoolean } from '../model/parse-option.ts';
import { optionError } from '../node/option-values.ts';

export interface OwnMode {
  readonly isDraining: boolean;
  /** The reason of its own maintenance, while that is on. */
  readonly maintenance: string | undefined;
}

/** The mode that an option sets. Maintenance that goes on keeps its reason. */
export function ownModeOf(mode: ServiceMode, before?: OwnMode): OwnMode {
  return {
    isDraining: mode === 'draining',
    maintenance: mode === 'maintenance' ? (before?.maintenance ?? '') : undefined,
  };
}

/** What the record of the service says. */
export function modeStateOf(
  { isDraining, maintenance: maintenanceReason }: OwnMode,
  nodeMaintenanceReason: string | undefined,
): ModeState {
  const isOut = (maintenanceReason ?? nodeMaintenanceReason) !== undefined;
  const mode = isOut ? 'maintenance' : 'serving';
  return {
    mode: isDraining ? 'draining' : mode,
    ...(maintenanceReason !== undefined && { maintenanceReason }),
    ...(nodeMaintenanceReason !== undefined && { nodeMaintenanceReason }),
  };
}

/**
 * The reason if maintenance is turned on; else `undefined`.
 *
 * @throws FolkmootError `ERR_OPTION`.
 */
export function parseMaintenance(isOn: boolean, reason: unknown): string | undefined {
  parseBoolean('isOn', isOn);
  if (typeof reason !== 'string') throw optionError('reason', reason, 'Give a string.');
  return isOn ? reason : undefined;
}
