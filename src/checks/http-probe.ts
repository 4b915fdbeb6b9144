/**
 * Runs HTTP checks. Each run sends one request on a new connection, then checks the response's status code and the
 * beginning of its body.
 */

import type { CheckOutcome } from '../machines/check-machine.ts';
import { secretsOfUrl, redactUrl, withoutSecrets } from '../system/secrets/secrets.ts';
import { compileMatch } from './body-match.ts';
import type { CheckProbe } from './check-spec.ts';
import { Closer } from './closer.ts';
import { clipped } from './clipped.ts';
import { checkBodyBytesMax, statusOf } from './http-response.ts';
import { followed } from './http-redirect.ts';
import type { FollowedResponse } from './http-redirect.ts';
import { critical } from './outcome.ts';

type HttpProbe = Extract<CheckProbe, { kind: 'http' }>;

/** What the outputs of all runs of a check have in common. */
interface Wording {
  readonly what: string;
  readonly secrets: readonly string[];
}

const wordings = new WeakMap<HttpProbe, Wording>();

export async function runHttpProbe(
  probe: HttpProbe,
  signal: AbortSignal,
  closer = new Closer(),
): Promise<CheckOutcome> {
  const wording = wordings.getOrInsertComputed(probe, wordingOf);
  try {
    return judged(probe, wording, await followed(probe, signal, closer));
  } catch (error) {
    return critical(wording.what, error);
  }
}

function wordingOf(probe: HttpProbe): Wording {
  return { what: `${probe.method} ${redactUrl(probe.url)}`, secrets: secretsOf(probe) };
}

function judged(
  probe: HttpProbe,
  { what, secrets }: Wording,
  response: FollowedResponse,
): CheckOutcome {
  const line = `${what}: ${response.status} ${withoutSecrets(response.reason, secrets)}`.trimEnd();
  const failed = response.withheld === undefined ? line : `${line} (${response.withheld})`;
  const body = response.body.toString('utf8', 0, checkBodyBytesMax);
  const shown = withoutSecrets(body, secrets);
  const status = statusOf(response.status, probe.statuses);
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
