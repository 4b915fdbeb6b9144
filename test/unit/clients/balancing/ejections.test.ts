/** When a client avoids an address that it could not reach, and for how long. */

import { describe, expect, it } from 'vitest';

import { Ejections } from '../../../../src/clients/balancing/ejections.ts';
import { InstanceRecords } from '../../../../src/clients/balancing/instance-records.ts';
import { instanceAt } from '../../../support/fakes/fake-registry.ts';

const at = (port: number, address = '::1') => instanceAt({ address, port });

describe('an address that could not be reached', () => {
  it('is ejected until its ejection time ends, or it answers again', () => {
    let now = 100;
    const ejections = new Ejections(new InstanceRecords(), 50, () => now);
    ejections.add(at(81, '10.0.0.1'));
    ejections.add(at(82, '10.0.0.1'));
    ejections.delete(at(82, '10.0.0.1'));
    expect(ejections.has(at(82, '10.0.0.1'))).toBe(false);
    now = 149;
    expect(ejections.has(at(81, '10.0.0.1'))).toBe(true);
    now = 150;
    expect(ejections.has(at(81, '10.0.0.1'))).toBe(false);
  });

  it('is not ejected where that is turned off', () => {
    const ejections = new Ejections(new InstanceRecords(), 0, () => 0);
    ejections.add(at(81, '10.0.0.1'));
    expect(ejections.has(at(81, '10.0.0.1'))).toBe(false);
  });

  it('is not ejected once another process listens there', () => {
    const ejections = new Ejections(new InstanceRecords(), 50, () => 0);
    ejections.add(at(81));
    expect(ejections.has({ ...at(81), version: 2 })).toBe(true);
    expect(ejections.has({ ...at(81), epoch: 2 })).toBe(false);
  });
});
