/** The settings that separate a cluster from others: its keys and its label. */

import { envelopeBytes } from './encryption.ts';
import type { Keyring } from './keyring.ts';
import { labelBytes, labelledBytes } from './label.ts';

/**
 * How far a key or a label has been turned on in a running cluster. In both stages, messages with and without it
 * are accepted. `accepted`: none is sent with it yet. `sent`: all are.
 */
export type Stage = 'accepted' | 'sent';

export interface Security {
  /** Without a keyring, messages are not encrypted, and encrypted ones are rejected. */
  readonly keyring: Keyring | undefined;
  /** The cluster's label of at most 255 bytes of UTF-8; empty: none. */
  readonly label: string;
  /** Without a stage, the key is required. */
  readonly keyStage?: Stage | undefined;
  /** Without a stage, the label is required. */
  readonly labelStage?: Stage | undefined;
}

/** What messages are sent with. */
export function outgoing(security: Security): Security {
  const { keyring, label, keyStage, labelStage } = security;
  if (keyStage !== 'accepted' && labelStage !== 'accepted') return security;
  return {
    keyring: keyStage === 'accepted' ? undefined : keyring,
    label: labelStage === 'accepted' ? '' : label,
  };
}

/** The label that a received message must have, given whether it has one at all. */
export function expectedLabel({ label, labelStage }: Security, isLabelled: boolean): string {
  return isLabelled || labelStage === undefined ? label : '';
}

/** The bytes that the label and encryption (version 1) add to a packet. */
export function packetOverhead(security: Security): number {
  const encryption = security.keyring === undefined ? 0 : envelopeBytes;
  return labelledBytes(labelBytes(security.label)) + encryption;
}
