import { describe, expect, it } from 'vitest';
import { memberStatus } from '../../../../src/model/members/member.ts';

describe('the status that users see', () => {
  it('is suspect only for a member that is otherwise alive', () => {
    expect(memberStatus('suspect', 'alive')).toBe('suspect');
    expect(memberStatus('alive', 'alive')).toBe('alive');
    expect(memberStatus('suspect', 'leaving')).toBe('leaving');
  });

  it('is Serf’s status for a member that is gone, even after SWIM forgot it', () => {
    expect(memberStatus('unknown', 'failed')).toBe('failed');
    expect(memberStatus('unknown', 'left')).toBe('left');
    // SWIM heard a goodbye, Serf heard no leave intent: Serf calls that failed.
    expect(memberStatus('left', 'failed')).toBe('failed');
  });
});
