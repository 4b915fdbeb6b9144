/** The settings that separate a cluster from others: its keys and its label. */

import { envelopeBytes } from './encryption.ts';
import type { Keyring } from './keyring.ts';
import { labelBytes, labelledBytes } from './label.ts';

/**
 * The stages of turning on a key or a label in a running cluster. In both stages, the node accepts messages with and
 * without it. In stage `accepted` the node still sends without it, and in stage `sent` it sends with it.
 */
export type Stage = 'accepted' | 'sent';

export interface Security {
  /** Without a keyring, messages are not encrypted, and encrypted ones are rejected. */
  readonly keyring: Keyring | undefined;
  /** The cluster's label, at most 255 bytes of UTF-8. An empty string means no label. */
  readonly label: string;
  /** Without a stage, the key is required. */
  readonly keyStage?: Stage | undefined;
  /** Without a stage, the label is required. */
  readonly labelStage?: Stage | undefined;
}

/** The key and label that outgoing messages use in the current stage. */
export function outgoing(security: Security): Security {
  const { keyring, label, keyStage, labelStage } = security;
  if (keyStage !== 'accepted' && labelStage !== 'accepted') return security;
  return {
    keyring: keyStage === 'accepted' ? undefined : keyring,
    label: labelStage === 'accepted' ? '' : label,
  };
}

/** The label to expect in a received message. During a stage, that depends on whether the message has a label. */
export function expectedLabel({ label, labelStage }: Security, isLabelled: boolean): string {
  return isLabelled || labelStage === undefined ? label : '';
}

/** The bytes that the label and encryption (version 1) add to a packet. */
export function packetOverhead(security: Security): number {
  const encryption = security.keyring === undefined ? 0 : envelopeBytes;
  return labelledBytes(labelBytes(security.label)) + encryption;
}
