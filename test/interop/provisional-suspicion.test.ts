/** A Go agent treats the suspect message that follows a probe on demand as an ordinary one. */

import { createSocket } from 'node:dgram';
import { expect, it } from 'vitest';
import { codec } from '../../src/wire/codec.ts';
import { complaintsIn, startGoAgent } from '../support/agents/go-agent.ts';
import { describeWithPeers } from '../support/machine/peers.ts';
import { waitFor } from '../support/results/wait-for.ts';

describeWithPeers('a provisional suspicion', (peer) => {
  it('is refuted by the Go agent that it accuses', async () => {
    await using go = await startGoAgent({ peer, name: 'go' });
    await using socket = createSocket('udp4');
    const message = codec.encode({
      kind: 'suspect',
      incarnation: 1,
      node: 'go',
      from: 'caller',
      isProvisional: true,
    });
    const [ip, port] = go.address.split(':');
    socket.send(message, Number(port), ip);
    await waitFor(() => go.log.includes('Refuting a suspect message (from: caller)'), {
      describe: 'the agent refutes',
    });
    expect(complaintsIn(go.log.split('\n'))).toHaveLength(1);
  });
});
