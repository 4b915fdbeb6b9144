/** A push/pull between two engines, one direction at a time. */

import type { Output } from '../../../src/core/output.ts';
import type { PushPull } from '../../../src/model/messages/message.ts';
import { addressOf } from '../../support/engine/messages.ts';
import type { Harness } from '../../support/engine/harness.ts';

const from = addressOf('z');
const question: PushPull = {
  kind: 'push-pull',
  join: false,
  nodes: [],
  userState: new Uint8Array(0),
};

/** Has `node` take over all that `other` knows. */
export function merge(node: Harness, other: Harness): readonly Output[] {
  return node.input({ kind: 'stream-request', stream: 0, from, message: stateOf(other) });
}

function stateOf(node: Harness): PushPull {
  const outputs = node.input({ kind: 'stream-request', stream: 0, from, message: question });
  for (const output of outputs) {
    if (output.kind === 'stream-reply' && output.message?.kind === 'push-pull')
      return output.message;
  }
  throw new Error('no state was offered');
}
