/** The options of the agents, and the options that they pass on to Node's `Agent`. */

import type { AgentOptions } from 'node:http';

import { orDefault, readOptions } from '../../options/option-table.ts';
import type { OptionTable } from '../../options/option-table.ts';
import { clientOptions, keyOption, resolveClientOptions } from '../client-options.ts';
import type { ClientOptions, ResolvedClientOptions } from '../client-options.ts';
import { unusedByAgent } from '../unused-options.ts';
import { refuseMistyped } from '../../options/known-options.ts';
import { optionError } from '../../options/option-error.ts';
import { parseBoolean } from '../../options/parse-option.ts';

/** The options that `RegistryAgent` and `RegistryHttpsAgent` add to those of Node's agents. */
export interface ServiceSocketOptions extends ClientOptions {
  /** The key for rendezvous hashing. All requests of the agent use the same key. */
  readonly rendezvousKey?: string;
  /**
   * Whether a GET, HEAD or OPTIONS request is also sent to a second instance, if the node of the first instance does
   * not answer pings. With `false`, no request is ever executed twice. Default `true`.
   */
  readonly resendReads?: boolean;
}

export interface ResolvedAgentOptions {
  readonly options: ResolvedClientOptions;
  /** The key for rendezvous hashing. */
  readonly key: string | undefined;
  readonly resendReads: boolean;
}

const agentOptions = {
  ...keyOption,
  resendReads: { parse: orDefault(true, parseBoolean) },
} satisfies OptionTable<Omit<ServiceSocketOptions, keyof ClientOptions>>;

/** @throws FolkmootError `ERR_OPTION` for an option that is not valid. */
export function resolveAgentOptions(given: ServiceSocketOptions): ResolvedAgentOptions {
  if (Object(given) !== given) {
    const remedy = 'Give an object. The URL names the service, as in http://web.service.folkmoot/.';
    throw optionError('options', given, remedy);
  }
  refuseMistyped(given, [...clientOptions, ...Object.keys(agentOptions)]);
  if ('hedging' in given) {
    const remedy = 'Give it to hedgedGet: an agent does not hedge requests.';
    throw optionError('hedging', given.hedging, remedy);
  }
  const { rendezvousKey: key, ...others } = readOptions(agentOptions, given);
  return { options: resolveClientOptions(given, unusedByAgent(given)), key, ...others };
}

/**
 * Returns the options for Node's `Agent`. Service names are exempt from the proxy of the option `proxyEnv`. Otherwise
 * Node would address their requests to the proxy, and would send the proxy's credentials to an instance.
 */
export function nodeOptionsOf<Options extends AgentOptions>(
  given: Options,
  { options: { suffix } }: ResolvedAgentOptions,
): Options {
  const { proxyEnv } = given as { readonly proxyEnv?: NodeJS.ProcessEnv | null };
  if (typeof proxyEnv !== 'object' || proxyEnv === null) return given;
  const exempt = [proxyEnv['no_proxy'] || proxyEnv['NO_PROXY'], `.${suffix}`, `.${suffix}.`];
  const env = { ...proxyEnv, no_proxy: exempt.filter(Boolean).join(',') };
  return { ...given, proxyEnv: env };
}
