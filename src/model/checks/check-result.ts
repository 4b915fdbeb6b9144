/** Interprets the results of user-defined health checks, so that all parts of Folkmoot treat them alike. */

import { isAggregateError, isError } from '../../utils/realms.ts';
import type { CheckStatus } from '../services/service.ts';

/** What a check function or a health function may return. */
export type CheckResult =
  /** `true` or no return value means passing. `false` means critical. */
  | boolean
  | void
  /** A status, or a synonym such as `ok` or `down`. Any other string is an error message and means critical. */
  | CheckStatus
  // This type allows any string. With plain `string`, editors would not suggest the statuses above.
  | (string & {})
  | { readonly status: CheckStatus | (string & {}) | boolean; readonly output?: string };

/** Maps the status names of other systems (Consul, health+json, Spring Boot, Terminus) to a check status. */
const words: ReadonlyMap<string, CheckStatus> = new Map([
  ...['passing', 'pass', 'ok', 'up', 'healthy'].map((word) => [word, 'passing'] as const),
  ...['warning', 'warn', 'degraded'].map((word) => [word, 'warning'] as const),
  ...['critical', 'fail', 'failing', 'failed', 'down', 'error', 'unhealthy'].map(
    (word) => [word, 'critical'] as const,
  ),
]);

/** Converts a boolean or a word such as `ok` to a status. Returns `undefined` for any other value. */
export function checkStatusOf(result: unknown): CheckStatus | undefined {
  if (typeof result === 'boolean') return result ? 'passing' : 'critical';
  return typeof result === 'string' ? words.get(result.trim().toLowerCase()) : undefined;
}

/** The result of a health check: its status, and a human-readable message. */
export interface CheckJudgement {
  readonly status: CheckStatus;
  readonly output: string;
}

/** Interprets a {@link CheckResult}. An invalid result is critical, and the output explains why. */
export function judgeResult(result: unknown): CheckJudgement {
  if (result === undefined) return { status: 'passing', output: '' };
  if (isError(result)) return { status: 'critical', output: reasonOf(result) };
  if (typeof result !== 'object' || result === null || !('status' in result))
    return judgeWord(result);
  const { status, output } = judgeWord(result.status);
  const hasOutput = 'output' in result && result.output !== undefined;
  return { status, output: hasOutput ? textOf(result.output) : output };
}

/** Calls a check function and interprets its result. If the function throws, the result is critical. */
export async function judgeCall(call: () => unknown): Promise<CheckJudgement> {
  try {
    return judgeResult(await call());
  } catch (error) {
    return { status: 'critical', output: reasonOf(error) };
  }
}

function judgeWord(result: unknown): CheckJudgement {
  const status = checkStatusOf(result);
  if (status === 'passing' || status === 'warning') return { status, output: '' };
  if (result === false) return { status: 'critical', output: '' };
  // A string that is not a status is a description of the problem.
  if (typeof result === 'string' && result !== '') return { status: 'critical', output: result };
  const what = result === '' ? 'an empty string' : describeValue(result);
  const remedy =
    "Return nothing, true or 'passing' if all is well, or a string that describes the problem.";
  return {
    status: 'critical',
    output: `The check returned ${what}, which is not a status. ${remedy}`,
  };
}

/** Removes the credentials and query values of the URLs in a check's output. Every member can read the output. */
export function withoutCredentials(text: string): string {
  return text
    .replaceAll(/:\/\/[^\s/"'<>]*@/g, '://')
    .replaceAll(/:\/\/[^\s"'<>]+/g, (url) =>
      url.replace(/\?.*/, (query) => query.replaceAll(/=[^&…][^&]*/g, '=…')),
    );
}

/** Describes an error and its causes in one line. A message such as `fetch failed` is useless without its cause. */
export function reasonOf(error: unknown): string {
  if (!isError(error)) return describeValue(error);
  if (isAggregateError(error) && error.message === '') {
    return error.errors.map(reasonOf).join('; ');
  }
  const message = error.message === '' ? error.name : error.message;
  const { cause } = error;
  if (!isError(cause) || cause === error) return message;
  const reason = reasonOf(cause);
  return message.includes(reason) ? message : `${message}: ${reason}`;
}

function describeValue(value: unknown): string {
  if (typeof value === 'object' && value !== null) return 'an object without a status';
  return typeof value === 'function' ? 'a function' : String(value);
}

function textOf(value: unknown): string {
  if (typeof value === 'string') return value;
  try {
    return JSON.stringify(value) ?? String(value);
  } catch {
    return describeValue(value);
  }
}
