/** Which gRPC calls Folkmoot may end, because grpc-js is certain to retry them. */

import { Metadata } from '@grpc/grpc-js';
import { expect, it } from 'vitest';

import { retryRuleOf } from '../../../../src/clients/grpc/service-config.ts';

it.each([
  { maxAttempts: 2, options: {}, retried: [1] },
  { maxAttempts: 3, options: {}, retried: [1, 2] },
  { maxAttempts: 9, options: {}, retried: [1, 2, 3, 4] },
  { maxAttempts: 9, options: { 'grpc-node.retry_max_attempts_limit': 2 }, retried: [1] },
])('with maxAttempts $maxAttempts, a retry follows the attempts $retried', (row) => {
  const retryPolicy = { maxAttempts: row.maxAttempts, retryableStatusCodes: ['UNAVAILABLE'] };
  const config = JSON.stringify({ methodConfig: [{ name: [{}], retryPolicy }] });
  const isRetried = retryRuleOf({ ...row.options, 'grpc.service_config': config });
  const retried = [1, 2, 3, 4, 5, 6].filter((attempt) => {
    const metadata = new Metadata();
    if (attempt > 1) metadata.set('grpc-previous-rpc-attempts', `${attempt - 1}`);
    return isRetried('/test.Echo/Say', metadata);
  });
  expect(retried).toEqual(row.retried);
});
