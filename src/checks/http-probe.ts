/**
 * Runs HTTP checks. Each run sends one request on a new connection, then checks the response's status code and the
 * beginning of its body.
 */

import type { CheckOutcome } from '../machines/check-machine.ts';
import { secretsOfUrl, shownUrl, withoutSecrets } from '../system/secrets/secrets.ts';
import { compileMatch } from './body-match.ts';
import type { CheckProbe } from './check-spec.ts';
import { Closer } from './closer.ts';
import { clipped } from './clipped.ts';
import { checkBodyBytesMax, statusOf } from './http-answer.ts';
import { followed } from './http-redirect.ts';
import type { FollowedAnswer } from './http-redirect.ts';
import { critical } from './outcome.ts';

type HttpProbe = Extract<CheckProbe, { kind: 'http' }>;

export async function runHttpProbe(
  probe: HttpProbe,
  signal: AbortSignal,
  closer = new Closer(),
): Promise<CheckOutcome> {
  const what = `${probe.method} ${shownUrl(probe.url)}`;
  try {
    return judged(probe, what, await followed(probe, signal, closer));
  } catch (error) {
    return critical(what, error);
  }
}

function judged(probe: HttpProbe, what: string, answer: FollowedAnswer): CheckOutcome {
  const secrets = secretsOf(probe);
  const line = `${what}: ${answer.status} ${withoutSecrets(answer.reason, secrets)}`.trimEnd();
  const failed = answer.withheld === undefined ? line : `${line} (${answer.withheld})`;
  const body = answer.body.toString('utf8', 0, checkBodyBytesMax);
  const shown = withoutSecrets(body, secrets);
  const status = statusOf(answer.status, probe.statuses);
  if (status !== 'critical' && probe.match !== undefined && !compileMatch(probe.match).test(body)) {
    return { status: 'critical', output: clipped(`${failed}, but no match in: ${shown}`) };
  }
  const head = status === 'passing' ? line : failed;
  return { status, output: clipped(body === '' ? head : `${head}: ${shown}`) };
}

/** The headers that never hold a secret. */
const plainHeader = /^(?:accept(?:-.*)?|content-type|host|user-agent)$/i;

function secretsOf({ url, headers }: HttpProbe): readonly string[] {
  const values = Object.entries(headers).filter(([name]) => !plainHeader.test(name));
  // A server may repeat only the token of `Bearer TOKEN`.
  const tokens = values.flatMap(([, value]) => [value, value.slice(value.lastIndexOf(' ') + 1)]);
  return [...secretsOfUrl(url), ...tokens];
}
