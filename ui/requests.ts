/** Sends requests to the agent, with the user's token. */

/** The key of the token in `sessionStorage`, which lasts until the tab is closed. */
const tokenKey = 'folkmoot-token';

/** After this much silence, the page gives a request up. A slow agent gets that long to answer. */
export const brokenMs = 30_000;

/** A token that the agent has not accepted yet. It is not stored, so a reload gets rid of a bad one. */
let untriedToken: string | undefined;

export function setToken(token: string): void {
  untriedToken = token;
}

export function currentToken(): string {
  return untriedToken ?? sessionStorage.getItem(tokenKey) ?? '';
}

function headersOf(token: string): Record<string, string> {
  // No header can carry control characters, so the agent cannot accept such a token.
  if (/\p{Cc}/u.test(token)) throw new Refused(403, '');
  // A header is a string of bytes.
  const bytes = Array.from(new TextEncoder().encode(token), (byte) => String.fromCodePoint(byte));
  return token === '' ? {} : { 'X-Consul-Token': bytes.join('') };
}

/** An error response from the agent, or from a proxy. */
class Refused extends Error {
  readonly status: number;
  readonly isOfProxy: boolean;

  constructor(status: number, text: string, isOfProxy = false) {
    super(text || `The agent answered ${status}.`);
    this.status = status;
    this.isOfProxy = isOfProxy;
  }
}

/** Says why a request has failed. The browser's own messages, such as "Failed to fetch", do not help. */
export function reasonOf(error: unknown): string {
  return error instanceof Refused ? error.message : 'The agent cannot be reached.';
}

/** What the token's form says about this error; `undefined` if no token would help. */
export function lockReasonOf(error: unknown): string | undefined {
  if (!(error instanceof Refused)) return undefined;
  const { status, isOfProxy, message } = error;
  if (status === 431 && untriedToken !== undefined) return 'This token is too long.';
  if (status !== 401 && (status !== 403 || isOfProxy)) return undefined;
  if (currentToken() !== '') return 'The agent did not accept this token.';
  // A 403 without a token has a cause of its own, such as a host name that the agent does not know.
  return status === 403 ? message : '';
}

export async function request(path: string, signal: AbortSignal): Promise<Response> {
  const token = currentToken();
  const response = await fetch(`data/${path}`, { headers: headersOf(token), signal });
  if (response.ok) {
    if (token === untriedToken) keepToken(token);
    return response;
  }
  const { status } = response;
  // The agent refuses in plain text. A proxy sends a whole page.
  if (response.headers.get('Content-Type')?.includes('html') === true)
    throw new Refused(status, `The agent cannot be reached: a proxy answered ${status}.`, true);
  throw new Refused(status, await response.text());
}

function keepToken(token: string): void {
  sessionStorage.setItem(tokenKey, token);
  untriedToken = undefined;
}

export async function ask<T>(
  path: string,
  query: Readonly<Record<string, string>>,
  signal: AbortSignal,
): Promise<T> {
  const limited = AbortSignal.any([signal, AbortSignal.timeout(brokenMs)]);
  const response = await request(`${path}?${new URLSearchParams(query)}`, limited);
  return (await response.json()) as T; // The agent and this page are of one version.
}
