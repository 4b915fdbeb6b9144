/** The settings that separate a cluster from other clusters: its encryption keys and its label. */

import { envelopeBytes } from './encryption.ts';
import type { Keyring } from './keyring.ts';
import { labelBytes, labelledBytes } from './label.ts';

/**
 * The stages of enabling encryption in a running cluster. A cluster label is enabled in the same way.
 * - `accepted`: the node accepts both plain and encrypted messages, and sends plain messages.
 * - `sent`: the node still accepts both, but sends encrypted messages.
 */
export type Stage = 'accepted' | 'sent';

export interface Security {
  /** The encryption keys. Without a keyring, the node sends unencrypted messages and rejects encrypted ones. */
  readonly keyring: Keyring | undefined;
  /** The cluster's label, at most 255 bytes of UTF-8. An empty string means no label. */
  readonly label: string;
  /** The stage of the encryption rollout. If unset, a node with a keyring accepts only encrypted messages. */
  readonly keyStage?: Stage | undefined;
  /** The stage of the cluster label's rollout. If unset, all messages must have the label. */
  readonly labelStage?: Stage | undefined;
}

/** Returns the keyring and label for sending. A keyring or label that is still in the stage `accepted` is omitted. */
export function outgoing(security: Security): Security {
  const { keyring, label, keyStage, labelStage } = security;
  if (keyStage !== 'accepted' && labelStage !== 'accepted') return security;
  return {
    keyring: keyStage === 'accepted' ? undefined : keyring,
    label: labelStage === 'accepted' ? '' : label,
  };
}

/** The label to expect in a received message. During the rollout of a label, unlabelled messages are accepted too. */
export function expectedLabel({ label, labelStage }: Security, isLabelled: boolean): string {
  return isLabelled || labelStage === undefined ? label : '';
}

/** The number of bytes that the label and encryption (version 1) add to a packet. */
export function packetOverhead(security: Security): number {
  const encryption = security.keyring === undefined ? 0 : envelopeBytes;
  return labelledBytes(labelBytes(security.label)) + encryption;
}
