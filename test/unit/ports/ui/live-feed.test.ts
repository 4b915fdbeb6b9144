import type { ServerResponse } from 'node:http';
import { PassThrough } from 'node:stream';

import { expect, it, onTestFinished, vi } from 'vitest';

import { Journal } from '../../../../src/journal/journal.ts';
import { LiveFeed } from '../../../../src/ports/ui/live-feed.ts';
import { Picture } from '../../../../src/ports/ui/picture.ts';
import { beatMs } from '../../../../src/ports/ui/protocol.ts';
import type { UiSources } from '../../../../src/ports/ui/ui-sources.ts';
import { FakeNode } from '../../../support/fakes/fake-node.ts';

it('costly changes are paced, but reach the page with each beat', async () => {
  const node = Object.assign(new FakeNode(), { journal: new Journal() });
  await using registry = await node.open();
  vi.useFakeTimers();
  const size = vi.spyOn(Picture.prototype, 'touchedSize', 'get').mockReturnValue(1_000_000);
  const feed = new LiveFeed({ node, registry, datacenter: 'dc1' } as unknown as UiSources);
  onTestFinished(() => {
    feed.close();
    size.mockRestore();
    vi.useRealTimers();
  });
  const response = Object.assign(new PassThrough(), { writeHead: () => undefined });
  const write = vi.spyOn(response, 'write');
  feed.open(response as unknown as ServerResponse, false);
  node.setMember('a', 'alive');
  vi.advanceTimersByTime(100);
  node.offer('a', 'late');
  vi.advanceTimersByTime(beatMs - 101);
  expect(write.mock.calls.join()).not.toContain('late');
  vi.advanceTimersByTime(1);
  expect(write.mock.calls.join()).toContain('late');
});
