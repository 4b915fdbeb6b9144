/** Runs the extension commands, which Folkmoot adds to Serf's protocol. */

import { problemOf } from '../../../options/option-error.ts';
import { rpcErrors } from '../protocol.ts';
import type { ExtensionBody } from '../protocol.ts';
import { errorText } from './error-text.ts';
import type { AfterRequest, Exchange } from './exchange.ts';
import type { RpcExtension } from './extensions.ts';
import { tooManyStreams } from './streams.ts';

type ExtensionExchange = Exchange<ExtensionBody>;

const nothing: ExtensionBody = { Json: 'null' };

/**
 * Runs an extension command. The promise `before` resolves when the previous request has been answered.
 * This function waits for `before`, so that the responses stay in order.
 */
export async function runExtension(
  exchange: ExtensionExchange,
  extension: RpcExtension,
  json: string,
  before?: Promise<unknown>,
): Promise<AfterRequest> {
  try {
    const body: unknown = JSON.parse(json === '' ? 'null' : json);
    if ('ask' in extension) {
      const answer = await extension.ask(body);
      await before;
      return exchange.answer('', { Json: JSON.stringify(answer ?? null) });
    }
    return follow(exchange, extension, body);
  } catch (error) {
    await before;
    // Send the data of an invalid option too, so that the `folkmoot` command can name its own flag.
    const problem = problemOf(error);
    const body = problem === undefined ? nothing : { Json: JSON.stringify({ problem }) };
    return exchange.answer(errorText(error), body);
  }
}

function follow(
  { answer, streams, seq }: ExtensionExchange,
  extension: Extract<RpcExtension, { follow: unknown }>,
  body: unknown,
): AfterRequest {
  if (streams.has(seq)) return answer(rpcErrors.streamExists, nothing);
  if (streams.isFull) return answer(tooManyStreams, nothing);
  const value$ = extension.follow(body);
  answer('', nothing);
  streams.startValues(seq, value$, extension.isState === true);
  return 'go-on';
}
