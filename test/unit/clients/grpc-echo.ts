/** Real gRPC servers and clients of a service made by hand. */

import { Client, Metadata, Server, ServerCredentials, credentials } from '@grpc/grpc-js';
import type { ChannelOptions, ServiceDefinition, ServiceError, status } from '@grpc/grpc-js';

import { registerResolver, timeLeftMs, withDeadlineOf } from '../../../src/clients/grpc/index.ts';
import type { ResolverOptions } from '../../../src/clients/grpc/index.ts';
import type { ServiceInstance } from '../../../src/registry/api.ts';
import { instanceAt } from '../../support/fakes/fake-registry.ts';
import type { FakeRegistry } from '../../support/fakes/fake-registry.ts';
import { freePort } from '../../support/machine/ports.ts';

const toBytes = (text: string): Buffer => Buffer.from(text);
const toText = (bytes: Buffer): string => bytes.toString();

/** One method: it answers with who the server is, and what it was asked. */
const echo = {
  path: '/test.Echo/Say',
  requestStream: false,
  responseStream: false,
  requestSerialize: toBytes,
  requestDeserialize: toText,
  responseSerialize: toBytes,
  responseDeserialize: toText,
};
const service: ServiceDefinition = { say: echo };

const open: (() => void)[] = [];
let schemes = 0;

/** Closes the servers and clients of a test. */
export function closeAll(): void {
  for (const close of open.splice(0).toReversed()) close();
}

interface EchoServer {
  readonly instance: ServiceInstance;
  readonly authorities: string[];
  /** The milliseconds that each call had left. */
  readonly timesLeft: number[];
  kill(): void;
}

export async function start(
  name: string,
  given: Partial<ServiceInstance> = {},
  isSilent = false,
  failure?: status,
): Promise<EchoServer> {
  const server = new Server();
  const authorities: string[] = [];
  const timesLeft: number[] = [];
  server.addService(service, {
    say: (
      call: { readonly request: string; getHost(): string; getDeadline(): Date | number },
      answer: (error: Partial<ServiceError> | null, text?: string) => void,
    ) => {
      authorities.push(call.getHost());
      timesLeft.push(withDeadlineOf(call, timeLeftMs));
      if (failure !== undefined) answer({ code: failure });
      else if (!isSilent) answer(null, `${name}: ${call.request}`);
    },
  });
  const address = `127.0.0.1:${await freePort('127.0.0.1')}`;
  const port = await new Promise<number>((resolve, reject) => {
    server.bindAsync(address, ServerCredentials.createInsecure(), (error, bound) => {
      if (error === null) resolve(bound);
      else reject(error);
    });
  });
  const kill = (): void => {
    server.forceShutdown();
  };
  open.push(kill);
  return {
    instance: instanceAt({ port, id: name, node: name, ...given }),
    authorities,
    timesLeft,
    kill,
  };
}

/** A client of a registry of its own; schemes are global in grpc-js, so each has its own. */
export function clientOf(
  registry: FakeRegistry,
  options: ChannelOptions = {},
  path = 'log',
  resolving: ResolverOptions = {},
): Client {
  schemes += 1;
  const scheme = `folkmoot-${schemes}`;
  registerResolver(registry.asRegistry(), { scheme, silenceMs: 10, ...resolving });
  const client = new Client(`${scheme}:///${path}`, credentials.createInsecure(), {
    'grpc.initial_reconnect_backoff_ms': 100,
    'grpc.max_reconnect_backoff_ms': 100,
    ...options,
  });
  open.push(() => {
    client.close();
  });
  return client;
}

export function say(
  client: Client,
  text: string,
  deadlineMs = 5_000,
  metadata = new Metadata(),
): Promise<string> {
  return new Promise((resolve, reject) => {
    const options = { deadline: Date.now() + deadlineMs };
    client.makeUnaryRequest(
      echo.path,
      toBytes,
      toText,
      text,
      metadata,
      options,
      (error, answer) => {
        if (error !== null) reject(error);
        else resolve(answer ?? '');
      },
    );
  });
}

/** How a call fails; `undefined` if it does not. */
export async function outcome(client: Client): Promise<ServiceError | undefined> {
  try {
    await say(client, 'x');
    return undefined;
  } catch (error) {
    return error as ServiceError;
  }
}

export async function namesSaid(client: Client, count: number): Promise<ReadonlySet<string>> {
  const answers = await Promise.all(Array.from({ length: count }, () => say(client, 'x')));
  return new Set(answers.map((answer) => answer.split(':')[0] ?? ''));
}
