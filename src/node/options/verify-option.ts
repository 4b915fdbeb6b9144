/** Parses `encryptVerify` and `labelVerify`. These options let you add a key or a label to a running cluster. */

import { fieldsOf } from '../../model/known-options.ts';
import type { Stage } from '../../wire/security.ts';
import type { RuntimeOptions } from '../../workers/runtime.ts';
import { parseBoolean } from '../../model/parse-option.ts';
import { optionError } from './option-values.ts';

/**
 * The options for adding a key or a label to a running cluster. They correspond to memberlist's `GossipVerifyIncoming`
 * and `GossipVerifyOutgoing`.
 */
export interface VerifyInput {
  /** Whether incoming messages must be encrypted (`encryptVerify`) or labelled (`labelVerify`). Default `true`. */
  readonly incoming?: boolean | undefined;
  /** Whether to encrypt or label outgoing messages. Default `true`. May be `false` only if `incoming` is `false`. */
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
  // As in Consul, ignore these options until a key or a label is set. Operators can therefore deploy the options first,
  // and the key or label later.
  return {
    ...(keyStage !== undefined && keys.length > 0 && { keyStage }),
    ...(labelStage !== undefined && label !== '' && { labelStage }),
  };
}

function stageOf(option: string, input: VerifyInput = {}): Stage | undefined {
  const known = ['incoming', 'outgoing'] as const;
  const given = fieldsOf(option, input, { known, example: '{ incoming: false }' });
  const incoming = parseBoolean(`${option}.incoming`, given.incoming ?? true);
  const outgoing = parseBoolean(`${option}.outgoing`, given.outgoing ?? true);
  if (!incoming) return outgoing ? 'sent' : 'accepted';
  if (outgoing) return undefined;
  const remedy = `Set ${option}.incoming to false too, or members refuse what the others send.`;
  throw optionError(`${option}.outgoing`, outgoing, remedy);
}
