/** What the web page is told about a member's status. */

import { expect, it } from 'vitest';

import { dataRoutes } from '../../../../src/ports/ui/data-routes.ts';
import type { UiSources } from '../../../../src/ports/ui/ui-sources.ts';
import { arrival } from '../../journal/facts.ts';
import { failed, gossip, reasons } from '../../journal/reasons.ts';

it('the page names the member that knows the reason for a failure', async () => {
  const why = () => reasons([...arrival(), ...failed(4_000, gossip, 'a')]);
  const route = dataRoutes({ node: { why } } as unknown as UiSources).get('why');
  expect(await route?.(new URLSearchParams({ node: 'web' }))).toMatchObject({
    remark: 'a knows the reason: ask it why web has failed, or read its log.',
  });
});
