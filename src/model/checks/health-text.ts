/** Finds the text of a `health` function in a check's output. That text can name a database and its user. */

import type { CheckOutput } from '../services/service.ts';

const withheld = '(not shown without a token)';

/** The name of the built-in check of `serve`. At a Consul port, the name ends the check's id. */
const builtInName = /(?:^|\/check\/)health$/;

/** The status line in the output of an HTTP check, and the response's body behind it. */
const statusAndBody = /(: \d{3}\b[^:]*: ).*/s;

/** What the health route answers when `health` has a text. This finds a built-in check that was given another name. */
const routeAnswer = /: (?:429|503)\b[^:]*: \{"status":"/;

/** Returns the output without that text. The member that ran the check may have any release, and marks nothing. */
export function withoutHealthText({
  name,
  kind,
  output,
}: Pick<CheckOutput, 'name' | 'kind' | 'output'>): string {
  if (output === '') return output;
  if (kind === 'function') return withheld;
  const isBuiltIn = builtInName.test(name) || routeAnswer.test(output);
  if (isBuiltIn && kind === 'http') return output.replace(statusAndBody, `$1${withheld}`);
  // A registry on Consul's API reports the results of its own checks to TTL checks.
  return isBuiltIn && kind === 'ttl' ? withheld : output;
}
