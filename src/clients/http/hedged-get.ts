/** Hedging for `node:http` and `node:https`: makes several requests, and resolves with the first response. */

import { get } from 'node:http';
import type { ClientRequest, IncomingMessage } from 'node:http';
import { get as getByTls } from 'node:https';
import type { RequestOptions } from 'node:https';

import { isRead, parseHedging, scheduleHedges } from '../routing/hedging.ts';
import type { HedgingOptions } from '../routing/hedging.ts';
import { optionError } from '../../options/option-error.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import type { ChosenOptions } from './chosen-instance.ts';
import { RegistryAgent } from './registry-agent.ts';
import { RegistryHttpsAgent } from './registry-https-agent.ts';

/** The options of `hedgedGet`: those of `http.get`, and when to send further requests. */
export interface HedgedGetOptions extends RequestOptions {
  readonly agent: RegistryAgent | RegistryHttpsAgent;
  readonly hedging: HedgingOptions;
}

/**
 * Works like `http.get`, but also sends the request to another instance if the response is late. Resolves with the
 * first response, and cancels the remaining requests. If one request fails or gets a status of 500 or above, the
 * function waits for any requests that are still in flight.
 *
 * @throws FolkmootError `ERR_OPTION` for an invalid option. If all requests fail, throws the error of the last one.
 */
export async function hedgedGet(
  url: string | URL,
  { hedging, ...options }: HedgedGetOptions,
): Promise<IncomingMessage> {
  const schedule = parseHedging('hedging', hedging);
  assertReadRequest(options);
  const { hostname, protocol } = new URL(url);
  const send = protocol === 'https:' ? getByTls : get;
  const asked: ServiceInstance[] = [];
  const running = new Set<ClientRequest>();
  return new Promise((resolve, reject) => {
    const ask = (instance: ServiceInstance | undefined): void => {
      if (instance !== undefined) asked.push(instance);
      const chosen: ChosenOptions = { ...options, folkmootInstance: instance };
      const request = send(url, chosen, (response) => {
        running.delete(request);
        if ((response.statusCode ?? 0) >= 500 && running.size > 0) {
          request.destroy();
          return;
        }
        stop();
        for (const other of running) other.destroy();
        resolve(response);
      });
      running.add(request);
      request.on('error', (error) => {
        if (!running.delete(request) || running.size > 0) return;
        stop();
        reject(error);
      });
    };
    ask(options.agent.chooseBeside(hostname, asked));
    const stop = scheduleHedges(schedule, () => {
      const instance = options.agent.chooseBeside(hostname, asked);
      if (instance !== undefined) ask(instance);
    });
  });
}

function assertReadRequest({ agent, method = 'GET' }: RequestOptions): void {
  if (!(agent instanceof RegistryAgent || agent instanceof RegistryHttpsAgent)) {
    throw optionError('agent', agent, 'Give a RegistryAgent or a RegistryHttpsAgent.');
  }
  if (isRead(method.toUpperCase())) return;
  throw optionError('method', method, 'Give GET, HEAD or OPTIONS: only reads are sent twice.');
}
