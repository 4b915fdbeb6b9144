/** Parses `encryptVerify` and `labelVerify`. These options let you add a key or a label to a running cluster. */

import { optionError } from '../../options/option-error.ts';
import { boolean, nested } from '../../options/option-table.ts';
import type { OptionTable, Parse } from '../../options/option-table.ts';
import type { Stage } from '../../wire/security.ts';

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

export const encryptVerifyOptions = {
  incoming: {
    ...boolean(true),
    agent: {
      key: 'encrypt_verify_incoming',
      flag: 'encrypt-verify-incoming',
      help: 'if false, also accept unencrypted messages',
    },
  },
  outgoing: {
    ...boolean(true),
    agent: {
      key: 'encrypt_verify_outgoing',
      flag: 'encrypt-verify-outgoing',
      help: 'if false, send messages unencrypted',
    },
  },
} as const satisfies OptionTable<VerifyInput>;

export const labelVerifyOptions = {
  incoming: {
    ...boolean(true),
    agent: {
      key: 'label_verify_incoming',
      flag: 'label-verify-incoming',
      help: 'if false, also accept messages without the label',
    },
  },
  outgoing: {
    ...boolean(true),
    agent: {
      key: 'label_verify_outgoing',
      flag: 'label-verify-outgoing',
      help: 'if false, send messages without the label',
    },
  },
} as const satisfies OptionTable<VerifyInput>;

/** Converts the two settings to the stage of the rollout. Gives `undefined` if the rollout is complete. */
export function rolloutStage(
  table: typeof encryptVerifyOptions | typeof labelVerifyOptions,
): Parse<Stage | undefined> {
  const parse = nested(table, '{ incoming: false }');
  return (option, input = {}) => {
    const { incoming, outgoing } = parse(option, input);
    if (!incoming) return outgoing ? 'sent' : 'accepted';
    if (outgoing) return undefined;
    const remedy = `Set ${option}.incoming to false too, or members refuse what the others send.`;
    throw optionError(`${option}.outgoing`, outgoing, remedy);
  };
}
