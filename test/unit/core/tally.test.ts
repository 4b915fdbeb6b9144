/** What an engine counts and measures: the numbers that memberlist and Serf send to a metrics server. */

import { describe, expect, it } from 'vitest';

import { queryFlags } from '../../../src/model/messages/serf-message.ts';
import { codec } from '../../../src/wire/codec.ts';
import { Harness } from '../../support/engine/harness.ts';
import { alive } from '../../support/engine/messages.ts';

const measures = (node: Harness) => node.engine.stats().measures;
const quiet = { gossipNodes: 0, indirectChecks: 0, streamProbes: false };

describe('the measures of an engine', () => {
  it('count accepted claims, but not outdated ones', () => {
    const node = new Harness();
    const claims = () => {
      const { claimsAlive, claimsSuspect, claimsDead } = measures(node);
      return [claimsAlive, claimsSuspect, claimsDead];
    };
    // Its own.
    expect(claims()).toEqual([1, 0, 0]);
    for (let time = 0; time < 2; time += 1) node.hear('b', alive('b'), alive('c'));
    expect(claims()).toEqual([3, 0, 0]);
    for (const from of ['c', 'c', 'd']) {
      node.hear('c', { kind: 'suspect', node: 'b', incarnation: 1, from });
    }
    expect(claims()).toEqual([3, 1, 0]);
    node.hear('b', alive('b', 2));
    for (let time = 0; time < 2; time += 1) {
      node.hear('c', { kind: 'dead', node: 'c', incarnation: 1, from: 'c' });
    }
    expect(claims()).toEqual([4, 1, 1]);
  });

  it('include the duration of probes, and the number of probes that local health extended', () => {
    const node = new Harness({ ...quiet, probeIntervalMs: 1000, probeTimeoutMs: 500 });
    node.hear('b', alive('b'));
    node.advance(1000, () => node.sentOf('ping').length === 1);
    node.now += 20;
    const [ping] = node.sentOf('ping');
    node.hear('b', { kind: 'ack', sequence: ping?.sequence ?? 0, payload: null });
    expect(measures(node)).toMatchObject({
      probeMs: { count: 1, latest: [20] },
      probesDegraded: 0,
    });
    node.advance(2500);
    expect(measures(node).probeMs.latest).toEqual([20, 1000]);
    expect(measures(node).probesDegraded).toBeGreaterThan(0);
  });

  it('count who was declared failed before enough others had confirmed it', () => {
    const node = new Harness(quiet);
    const names = ['b', 'c', 'd', 'e', 'f'];
    node.hear('b', ...names.map((name) => alive(name)));
    for (const [name, ...accusers] of [
      ['b', 'c'],
      ['c', 'd', 'e', 'f'],
    ] as const) {
      for (const from of accusers) {
        node.hear('f', { kind: 'suspect', node: name, incarnation: 1, from });
      }
    }
    node.advance(600_000, () => node.facts('node-failed').length === 2);
    expect(measures(node).suspicionsUnconfirmed).toBe(1);
  });

  it('count the acks and answers to queries, once each, and those that came twice', () => {
    const node = new Harness();
    node.hear('b', alive('b'), alive('c'));
    node.command({
      kind: 'query',
      name: 'x',
      payload: new Uint8Array(0),
      filters: [],
      requestAck: true,
      relayFactor: 0,
      timeoutMs: undefined,
    });
    node.advance(1000, () => node.sentOf('query').length > 0);
    const [query] = node.sentOf('query');
    const before = measures(node);
    for (const flags of [queryFlags.ack, 0]) {
      for (let time = 0; time < 3; time += 1) {
        node.hear('b', {
          kind: 'query-response',
          time: query?.time ?? 0,
          id: query?.id ?? 0,
          from: 'b',
          flags,
          payload: new Uint8Array(0),
        });
      }
    }
    const after = measures(node);
    expect(after.queryAcks - before.queryAcks).toBe(1);
    expect(after.queryResponses - before.queryResponses).toBe(1);
    expect(after.queryDuplicateAcks - before.queryDuplicateAcks).toBe(2);
    expect(after.queryDuplicateResponses - before.queryDuplicateResponses).toBe(2);
  });

  it('have the size of each Serf message, as it comes and as it is gossiped', () => {
    const node = new Harness();
    node.hear('b', alive('b'));
    const message = {
      kind: 'user-event',
      time: 5,
      name: 'deploy',
      payload: new Uint8Array(9),
      coalesce: false,
    } as const;
    const { length } = codec.encodeSerf(message);
    node.hear('b', message);
    expect(measures(node).messageBytesReceived).toEqual({ count: 1, latest: [length] });
    node.advance(1000, () => node.sentOf('user-event').length > 0);
    expect(measures(node).messageBytesSent.latest).toContain(length);
  });

  it('include how far the coordinate moved, and the number of round trips of zero', () => {
    const node = new Harness({ ...quiet, coordinates: true });
    const peer = new Harness({ ...quiet, coordinates: true, name: 'b' });
    node.hear('b', alive('b'));
    node.advance(1000, () => node.sentOf('ping').length === 1);
    const [ping] = node.sentOf('ping');
    peer.clear();
    if (ping !== undefined) peer.hear('a', ping);
    const [ack] = peer.sentOf('ack');
    if (ack !== undefined) node.hear('b', ack);
    const { coordinateMovedMs, zeroRoundTrips } = measures(node);
    expect(coordinateMovedMs.count).toBe(1);
    expect(zeroRoundTrips).toBe(1);
  });
});
