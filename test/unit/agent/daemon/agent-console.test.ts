/** The console of an agent, byte by byte as Serf's. */

import { describe, expect, it } from 'vitest';

import { AgentConsole } from '../../../../src/agent/daemon/agent-console.ts';

function record() {
  const texts = { out: '', err: '' };
  const console = new AgentConsole({
    out: (text) => {
      texts.out += text;
    },
    err: (text) => {
      texts.err += text;
    },
  });
  return { texts, console };
}

const banner = {
  name: 'a',
  bound: { ip: '127.0.0.1', port: 24_001 },
  advertise: undefined,
  rpc: { ip: '127.0.0.1', port: 24_101 },
  isEncrypted: false,
  hasSnapshot: false,
  profile: 'local',
  compresses: true,
  cluster: undefined,
  services: undefined,
};

describe('the console', () => {
  it('prints the start banner of a Serf agent', () => {
    const { texts, console } = record();
    console.say('Starting Serf agent...');
    console.banner(banner);
    console.logFollows();
    expect(texts.out).toBe(`==> Starting Serf agent...
==> Serf agent running!
                      Node name: 'a'
                      Bind addr: '127.0.0.1:24001'
                       RPC addr: '127.0.0.1:24101'
                      Encrypted: false
                       Snapshot: false
                        Profile: local
    Message Compression Enabled: true

==> Log data will now stream in as it occurs:

`);
  });

  it('adds the advertised address, the mDNS cluster and the services, if there are any', () => {
    const { texts, console } = record();
    console.banner({ ...banner, advertise: '127.0.0.9:24777', cluster: 'foo', services: 2 });
    expect(texts.out).toContain(
      "24001'\n    Advertise addr: '127.0.0.9:24777'\n                       RPC",
    );
    expect(texts.out).toContain('\n                   mDNS cluster: foo\n');
    expect(texts.out).toContain('\n                       Services: 2\n');
  });

  it('prints only errors in the log formats for programs', () => {
    const { texts, console } = record();
    console.setFormat('json');
    console.say('x');
    console.info('x');
    console.banner(banner);
    console.logFollows();
    console.complain('wrong');
    expect(texts).toEqual({ out: '', err: '==> wrong\n' });
  });
});
