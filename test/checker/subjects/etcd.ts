/** etcd under the checker. */

import { etcdLogin, etcdPeer, EtcdServer } from '../../support/servers/etcd-server.ts';
import { etcdFixture } from '../../support/servers/server-fixtures.ts';
import type { StoreFixture } from '../../support/servers/server-fixtures.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import type { Repair, Subject } from '../subject.ts';
import { serverFaults, serverShape, ServerFixture } from './on-server.ts';
import type { Operated } from './on-server.ts';

class OperatedEtcd implements Operated {
  readonly #etcd: EtcdServer;
  #deletions = 0;
  #password = etcdLogin.password;

  constructor(etcd: EtcdServer) {
    this.#etcd = etcd;
  }

  get child() {
    return this.#etcd.child;
  }

  get dataFolder(): string {
    return this.#etcd.dataFolder;
  }

  store(): Promise<StoreFixture> {
    return etcdFixture(this.#etcd);
  }

  access(ports: readonly number[]): object {
    return {
      url: ports.map((port) => `https://127.0.0.1:${port}`),
      password: () => this.#password,
    };
  }

  async renewCredentials(): Promise<void> {
    this.#password += '+';
    await this.expireTokens();
  }

  async start(options: { readonly keepData: boolean }): Promise<void> {
    await this.#etcd.start(options);
    if (this.#password !== etcdLogin.password) await this.expireTokens();
  }

  /** Raises the alarm that etcd raises at its quota. */
  async fill(): Promise<Repair> {
    await this.#etcd.logIn();
    const { status } = await this.#etcd.ask('maintenance/alarm', {
      action: 'ACTIVATE',
      alarm: 'NOSPACE',
      memberID: 1,
    });
    if (status !== 200) throw new Error(`etcd refuses the alarm: ${status}`);
    return () => this.#etcd.disarm();
  }

  /** Deletes one of the two keys of an instance, in turn. */
  async deleteEntry(owner: string, id: string): Promise<void> {
    await this.#etcd.logIn();
    const keys = Object.keys(await this.#etcd.read('folkmoot/'));
    const own = keys.filter((key) => key.endsWith(`/${owner}/${id}`));
    const key = own[this.#deletions++ % 2] ?? own[0];
    if (key !== undefined) await this.#etcd.delete(key);
  }

  async portsForOthers(): Promise<readonly number[]> {
    await this.#etcd.logIn();
    const endpoints = Object.values(await this.#etcd.read('folkmoot/grpc/')) as { Addr: string }[];
    return endpoints.map(({ Addr }) => Number(Addr.split(':')[1]));
  }

  /** etcd forgets all tokens of a user whose password is set, be it to the same. */
  expireTokens(): Promise<void> {
    return this.#administer('user/changepw', {
      name: etcdLogin.user,
      password: this.#password,
    });
  }

  /** Takes the role of the registries' user away. Each change of users also outdates the revision of all tokens. */
  async revokeRole(): Promise<Repair> {
    await this.#administer('user/revoke', { name: etcdLogin.user, role: 'services' });
    return () => this.#administer('user/grant', { user: etcdLogin.user, role: 'services' });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#etcd[Symbol.asyncDispose]();
  }

  async #administer(method: string, body: object): Promise<void> {
    await waitFor(
      async () => {
        await this.#etcd.logIn();
        return (await this.#etcd.ask(`auth/${method}`, body)).status === 200;
      },
      { describe: `etcd takes ${method}` },
    );
  }
}

export const etcd: Subject<ServerFixture<OperatedEtcd>> = {
  ...serverShape,
  missing: etcdPeer?.status === 'ready' ? undefined : (etcdPeer?.reason ?? 'etcd is not set up'),
  faults: {
    ...serverFaults,
    'rate-limit': { lasts: true, strike: (fixture) => fixture.limitRate({ isTls: true }) },
    fill: { lasts: true, strike: ({ server }) => server.fill() },
    'expire-token': { strike: ({ server }) => server.expireTokens() },
    'change-users': { lasts: true, strike: ({ server }) => server.revokeRole() },
  },
  open: async (witness) => ServerFixture.open(new OperatedEtcd(await EtcdServer.start()), witness),
};
