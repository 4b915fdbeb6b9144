/** Computes a local service's mode from three inputs: draining, service maintenance and node maintenance. */

import type { ModeState } from '../../checks/check-spec.ts';
import type { ServiceMode } from '../../model/services/service.ts';
import { parseBoolean, parseInteger } from '../../options/parse-option.ts';
import { timerMsMax } from '../../utils/timer.ts';
import { admitSignal } from '../../node/abort.ts';
import { optionError, refuseUnknown } from '../../node/options/option-values.ts';
import type { DrainOptions } from '../api.ts';

const drainGraceMsDefault = 1_000;

export interface OwnMode {
  readonly isDraining: boolean;
  /** The reason for this service's own maintenance, if any. Maintenance of the whole node does not set this field. */
  readonly maintenance: string | undefined;
}

/** Converts the option `mode` to an `OwnMode`. If the service stays in maintenance, the old reason is kept. */
export function ownModeOf(mode: ServiceMode, before?: OwnMode): OwnMode {
  return {
    isDraining: mode === 'draining',
    maintenance: mode === 'maintenance' ? (before?.maintenance ?? '') : undefined,
  };
}

/** Returns the fields of the service's record that hold the mode and the maintenance reasons. */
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
 * Validates the arguments of `maintenance`. Returns the reason, or `undefined` if maintenance is turned off.
 *
 * @throws FolkmootError `ERR_OPTION`.
 */
export function parseMaintenance(isOn: boolean, reason: unknown): string | undefined {
  parseBoolean('isOn', isOn);
  if (typeof reason !== 'string') throw optionError('reason', reason, 'Give a string.');
  return isOn ? reason : undefined;
}

/** Validates the options of `drain`. */
export function parseDrain(options: DrainOptions): {
  graceMs: number;
  signal: AbortSignal | undefined;
} {
  refuseUnknown('', options, ['graceMs', 'signal']);
  const { graceMs = drainGraceMsDefault, signal } = options;
  parseInteger('graceMs', graceMs, { min: 0, max: timerMsMax });
  admitSignal(signal);
  return { graceMs, signal };
}
