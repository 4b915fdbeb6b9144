import { PassThrough } from 'node:stream';
import type { ServerResponse } from 'node:http';

import { expect, it } from 'vitest';
import { LivePage } from '../../../../src/ports/ui/live-page.ts';
import { uiLimits } from '../../../../src/ports/ui/ui-limits.ts';

/** A response whose reader reads when it is told to. */
class SlowResponse extends PassThrough {
  writeHead(): this {
    return this;
  }

  taken(): string {
    return String((this.read() as Buffer | null) ?? '');
  }
}

it('the live feed buffers a limited amount for a page that does not read, and then sends it the full state', async () => {
  const response = new SlowResponse({ highWaterMark: 16 * 1024 });
  let count = 0;
  const all = () => `all ${(count += 1)}\n`;
  const page = new LivePage(response as unknown as ServerResponse, false, all);
  const news = `${'x'.repeat(9_999)}\n`;
  for (let sent = 0; sent < 20 * uiLimits.unreadBytesMax; sent += news.length) page.send(news);
  expect(response.readableLength + response.writableLength).toBeLessThan(
    uiLimits.unreadBytesMax + 100_000,
  );
  let text = '';
  const readAll = (): void => {
    for (let part = response.taken(); part !== ''; part = response.taken()) text += part;
  };
  const drained = new Promise((resolve) => {
    response.once('drain', resolve);
  });
  readAll();
  await drained;
  page.send('the latest\n');
  readAll();
  expect(text).toMatch(/all 2\nthe latest\n$/);
});
