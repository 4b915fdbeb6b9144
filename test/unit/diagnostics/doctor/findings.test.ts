import { describe, expect, it } from 'vitest';

import { advertiseFinding } from '../../../../src/diagnostics/doctor/advertise.ts';
import { missingFindings } from '../../../../src/diagnostics/doctor/missing.ts';
import {
  bufferFinding,
  freezeFindings,
  wireFindings,
} from '../../../../src/diagnostics/doctor/own-findings.ts';
import { peerFindings } from '../../../../src/diagnostics/doctor/peer-findings.ts';
import type { PeerTest } from '../../../../src/diagnostics/doctor/peer-tests.ts';
import { readReport } from '../../../../src/diagnostics/doctor/visit.ts';
import type { VisitReport } from '../../../../src/diagnostics/doctor/visit.ts';
import type { NodeStats, PingFault } from '../../../../src/index.ts';

const report: VisitReport = {
  dialled: '10.0.0.1:7946',
  tcp: '',
  stream: '',
  udp: 1_400,
  udpInUse: 1_400,
  hears: true,
  busy: false,
};
const sound: PeerTest = {
  name: 'b',
  out: { dialled: '10.0.0.2:7946', tcp: '', stream: undefined, udp: 1_400, udpInUse: 1_400 },
  isHeard: true,
  report,
};
const address = '10.0.0.1:7946';
const place = { address, ip: '10.0.0.1', ownIps: new Set(['10.0.0.1']), self: undefined };
const fault = (reason: PingFault['reason']): PingFault => ({ reason, text: 'it is so' });

const out = (changes: Partial<PeerTest['out']>): PeerTest => ({
  ...sound,
  out: { ...sound.out, ...changes },
});
const deaf = (hears: boolean): PeerTest => ({
  ...out({ udp: 0 }),
  report: { ...report, udp: 0, hears },
});

const verdicts = (...tests: readonly PeerTest[]) =>
  Object.fromEntries(peerFindings(tests, address).map(({ check, verdict }) => [check, verdict]));

const remedyOf = (test: PeerTest, check: string): string | undefined =>
  peerFindings([test], address).find((finding) => finding.check === check)?.remedy;

describe('the doctor', () => {
  it('finds nothing if every path works', () => {
    expect(verdicts(sound)).toEqual({
      'tcp-out': 'ok',
      'tcp-in': 'ok',
      'udp-out': 'ok',
      'udp-in': 'ok',
    });
  });

  it('distinguishes lost large packets from lost packets, in each direction', () => {
    const there = out({ udp: 1 });
    expect(verdicts(there)).toMatchObject({ 'udp-out': 'fail', 'udp-in': 'ok' });
    expect(remedyOf(there, 'udp-out')).toContain('MTU');
    const back = { ...sound, report: { ...report, udp: 1 } };
    expect(verdicts(back)).toMatchObject({ 'udp-out': 'ok', 'udp-in': 'fail' });
    expect(remedyOf(back, 'udp-in')).toContain('MTU');
  });

  it('judges by the packet size in use, and names the value that helps', () => {
    expect(verdicts(out({ udp: 1_200, udpInUse: 1_200 }))).toMatchObject({ 'udp-out': 'ok' });
    expect(remedyOf(out({ udp: 1_024, udpInUse: 1_200 }), 'udp-out')).toContain(
      'packet_bytes_max to 1024',
    );
  });

  it('does not accept an address that leads here only on this machine', () => {
    const advised = { ...place, advice: 'set advertise to 10.9.0.2' };
    expect(advertiseFinding([deaf(false)], advised)).toMatchObject({
      verdict: 'fail',
      remedy: advised.advice,
    });
    expect(advertiseFinding([sound], advised).verdict).toBe('ok');
    expect(advertiseFinding([deaf(false)], { ...place, twins: [sound] }).text).toContain(
      'also advertised by b',
    );
  });

  it('finds in which direction UDP is lost, if another member relays the result', () => {
    expect(verdicts(deaf(true), sound)).toMatchObject({ 'udp-out': 'ok', 'udp-in': 'fail' });
    expect(verdicts(deaf(false), sound)).toMatchObject({ 'udp-out': 'fail', 'udp-in': 'ok' });
  });

  it('says that the direction is unknown if no result arrives', () => {
    const silent = { ...out({ udp: 0 }), isHeard: false, report: undefined };
    expect(verdicts(silent)).toEqual({ 'tcp-out': 'ok', udp: 'fail' });
    expect(remedyOf(silent, 'udp')).toContain('folkmoot doctor on those members');
  });

  it('distinguishes a connection that carries nothing large from one that is not understood', () => {
    const stuck = out({ stream: fault('timeout') });
    expect(remedyOf(stuck, 'tcp-stream')).toContain('MTU');
    expect(remedyOf(out({ stream: fault('closed') }), 'tcp-stream')).toContain('keys');
    expect(remedyOf({ ...sound, report: { ...report, stream: 'x' } }, 'tcp-stream')).toBeDefined();
  });

  it('does not call a Serf agent broken because it does not dial back', () => {
    const serf = { ...sound, report: undefined };
    expect(verdicts(serf)).toEqual({
      'tcp-out': 'ok',
      'udp-out': 'ok',
      'udp-in': 'ok',
      visits: 'ok',
    });
  });

  it('does not blame a member that was busy testing others', () => {
    const busy = { ...sound, report: { ...report, udp: 0, hears: false, busy: true } };
    expect(new Set(Object.values(verdicts(busy)))).toEqual(new Set(['ok']));
  });

  it('finds a loopback address that is advertised to other machines', () => {
    const loopback = { ...place, address: '127.0.0.1:7946', ip: '127.0.0.1' };
    expect(advertiseFinding([sound], loopback)).toMatchObject({ verdict: 'fail' });
    expect(advertiseFinding([], loopback)).toMatchObject({ verdict: 'ok' });
  });

  it.each([
    ['leads here', undefined, sound, 'ok'],
    ['is a router’s that members reach', fault('timeout'), sound, 'ok'],
    ['is another node’s', fault('closed'), deaf(false), 'fail'],
    ['is nobody’s', fault('unreachable'), deaf(false), 'fail'],
  ] as const)('judges an address that %s', (_what, self, test, verdict) => {
    expect(advertiseFinding([test], { ...place, self })).toMatchObject({ verdict });
  });

  it('judges the address of a lone node by who answers there', () => {
    expect(advertiseFinding([], { ...place, self: fault('closed') }).verdict).toBe('fail');
    expect(advertiseFinding([], { ...place, self: fault('timeout') }).verdict).toBe('warn');
  });

  it('distinguishes failed members that answer from strangers, and from those that are gone', () => {
    const all = ([undefined, fault('closed'), fault('refused')] as const).map((reason, index) => ({
      name: `n${index}`,
      address: `10.0.0.${index}:7946`,
      fault: reason,
    }));
    const [back, stranger, ...others] = missingFindings(all);
    expect(back?.text).toContain('n0 at');
    expect(stranger?.text).toContain('n1 at');
    expect(stranger?.verdict).toBe('warn');
    expect(missingFindings([{ ...all[0]!, fault: fault('undecryptable') }])[0]?.verdict).toBe(
      'fail',
    );
    expect(others).toEqual([]);
  });

  it('infers another key or label from the counters, and whether the fault continues', () => {
    const numbers = (wireDrops: NodeStats['wireDrops']): NodeStats =>
      ({ encrypted: true, wireDrops }) as NodeStats; // All that is read of them.
    const found = wireFindings({
      before: numbers({ undecryptable: 1, label: 2 }),
      after: numbers({ undecryptable: 1, label: 3 }),
    });
    expect(found.map(({ check, verdict }) => [check, verdict])).toEqual([
      ['keys', 'warn'],
      ['label', 'fail'],
    ]);
  });

  it('warns of a receive buffer that was clipped, with the setting that grants more', () => {
    const stats = { receiveBufferBytes: 212_992 } as NodeStats; // All that is read of them.
    const finding = bufferFinding(stats, 4_194_304);
    expect(finding).toMatchObject({ verdict: 'warn' });
    expect(finding.remedy).toContain('net.core.rmem_max=4194304');
    expect(bufferFinding({ ...stats, receiveBufferBytes: 4_194_304 }, 4_194_304).verdict).toBe(
      'ok',
    );
  });

  it.each(['', 'no JSON', '[]', '{"tcp":1}', '{"udp":"x"}'])('refuses %j as a report', (text) => {
    expect(readReport(Buffer.from(text))).toBeUndefined();
  });

  it('reads a valid report unchanged', () => {
    expect(readReport(Buffer.from(JSON.stringify(report)))).toEqual(report);
  });
});

it('reports a freeze after a pause by its cause, without a count of 0 failed members', () => {
  const text = 'This process did not run for 3000 ms.';
  expect(
    freezeFindings({ isFrozen: true, reason: 'paused', text, since: 0, members: [] }),
  ).toMatchObject([{ verdict: 'warn', text: `the registry is frozen: ${text}` }]);
});
