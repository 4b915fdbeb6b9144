/** Addresses that could not be reached of late, and for how long that counts. */

import { describe, expect, it } from 'vitest';

import { Ejections } from '../../../src/clients/ejections.ts';
import { instanceAt } from '../../support/fake-registry.ts';

const at = (port: number, address = '::1') => instanceAt({ address, port });

describe('an address that could not be reached', () => {
  it('is ejected until its ejection time ends, or it answers again', () => {
    let now = 100;
    const ejections = new Ejections(50, () => now);
    ejections.add(at(81, '10.0.0.1'));
    ejections.add(at(82, '10.0.0.1'));
    ejections.delete(at(82, '10.0.0.1'));
    expect(ejections.has(at(82, '10.0.0.1'))).toBe(false);
    now = 149;
    expect(ejections.has(at(81, '10.0.0.1'))).toBe(true);
    now = 150;
    expect(ejections.has(at(81, '10.0.0.1'))).toBe(false);
    expect(ejections.size).toBe(0);
  });

  it('is not ejected where that is turned off', () => {
    const ejections = new Ejections(0, () => 0);
    ejections.add(at(81, '10.0.0.1'));
    expect(ejections.size).toBe(0);
  });

  it('makes room for the latest by the one that failed longest ago', () => {
    const ejections = new Ejections(50, () => 0);
    for (let port = 1; port <= 4_096; port += 1) ejections.add(at(port));
    ejections.add(at(1));
    ejections.add(at(81, '10.0.0.1'));
    expect(ejections.size).toBe(4_096);
    expect([1, 2, 3].map((port) => ejections.has(at(port)))).toEqual([true, false, true]);
  });
});
