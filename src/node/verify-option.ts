/** The options `encryptVerify` and `labelVerify`, by which a key or a label is turned on in stages. */

import type { Stage } from '../wire/security.ts';
import type { RuntimeOptions } from '../workers/runtime.ts';
import { parseBoolean } from '../model/parse-option.ts';
import { optionError, refuseUnknown } from './option-values.ts';

/** As memberlist's `GossipVerifyIncoming` and `GossipVerifyOutgoing`. */
export interface VerifyInput {
  /** Whether messages without the key, or without the label, are refused. Default true. */
  readonly incoming?: boolean | undefined;
  /** Whether messages are sent with it. `false` needs `incoming: false`. Default true. */
  readonly outgoing?: boolean | undefined;
}

type Stages = Pick<RuntimeOptions, 'keyStage' | 'labelStage'>;

/** @throws FolkmootError `ERR_OPTION`. */
export function parseStages(
  options: Readonly<Partial<Record<'encryptVerify' | 'labelVerify', VerifyInput | undefined>>>,
  { keys, label }: Pick<RuntimeOptions, 'keys' | 'label'>,
): Stages {
  const keyStage = stageOf('encryptVerify', options.encryptVerify);
  const labelStage = stageOf('labelVerify', options.labelVerify);
  // Without a key or a label the stage has no effect, as in Consul, so it can be configured first.
  return {
    ...(keyStage !== undefined && keys.length > 0 && { keyStage }),
    ...(labelStage !== undefined && label !== '' && { labelStage }),
  };
}

function stageOf(option: string, input: VerifyInput = {}): Stage | undefined {
  if (typeof input !== 'object' || input === null) {
    throw optionError(option, input, 'Give an object such as { incoming: false }.');
  }
  refuseUnknown(option, input, ['incoming', 'outgoing']);
  const incoming = parseBoolean(`${option}.incoming`, input.incoming ?? true);
  const outgoing = parseBoolean(`${option}.outgoing`, input.outgoing ?? true);
  if (!incoming) return outgoing ? 'sent' : 'accepted';
  if (outgoing) return undefined;
  const remedy = `Set ${option}.incoming to false too, or members refuse what the others send.`;
  throw optionError(`${option}.outgoing`, outgoing, remedy);
}
