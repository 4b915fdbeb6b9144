/** Reads where a command finds a server, and how it logs in: from a URL, and from the variables of the server's own tool. */

import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';

import { errorMessage } from '../../model/error-message.ts';
import { FolkmootError } from '../../model/error.ts';
import type { NodeLogger } from '../../node/logger.ts';
import type { CheckTlsInput } from '../../registry/options/check-input.ts';
import { decodeText, loadBytes } from '../../system/read-text.ts';

export type Variables = Readonly<Record<string, string | undefined>>;

export interface UrlRules {
  /** The default port. */
  readonly port: number;
  /** The query parameters that only this kind of server has. */
  readonly settings: readonly string[];
  /** Whether the server's own tool uses TLS if it has certificates, and an address without a scheme. */
  readonly isTlsByFiles?: boolean;
  /** The variable for each setting that the URL lacks. Secrets have only a variable, because `ps` shows URLs. */
  readonly variables: Readonly<Record<string, string>>;
}

const commonSettings = [
  'ca',
  'cert',
  'key',
  'servername',
  'skipVerify',
  'address',
  'ttlMs',
  'connectTimeoutMs',
];

/** The variables for these settings apply to every URL, as they did in 0.5.0. */
const forAnyCluster = ['ca', 'token', 'user', 'password'];

/** Maximum size of a file of credentials: about four times an operating system's whole CA bundle. */
export const secretFileBytesMax = 1024 * 1024;

export class ServerUrl {
  /** The servers, each as `host:port`. */
  readonly hosts: readonly string[];
  /** What follows the hosts: ZooKeeper's chroot path, or the path at which a proxy offers an HTTP API. */
  readonly path: string;
  readonly isTls: boolean;
  readonly #query: ReadonlyMap<string, string>;
  readonly #rules: UrlRules;
  readonly #environment: Variables;
  readonly #log: NodeLogger | undefined;

  /**
   * Parses `scheme://host:port,host:port/path?name=value`. Without `://`, the variables name the hosts.
   *
   * @throws FolkmootError `ERR_OPTION`.
   */
  constructor(text: string, rules: UrlRules, environment: Variables, log?: NodeLogger) {
    const match = /^\w+(?::\/\/(?<hosts>[^/?#]*)(?<path>[^?#]*))?(?:\?(?<query>[^#]*))?$/.exec(
      text,
    );
    const { hosts, path = '', query = '' } = match?.groups ?? {};
    this.#query = new Map(new URLSearchParams(query));
    this.#rules = rules;
    this.#environment = environment;
    this.#log = log;
    const names = ['tls', ...rules.settings, ...commonSettings];
    const unknown = [...this.#query.keys()].find((name) => !names.includes(name));
    if (unknown !== undefined) {
      throw urlError(
        text,
        `has the unknown setting '${unknown}'. The settings are ${names.join(', ')}.`,
      );
    }
    const usual = usualServers(this.get('servers'), rules.port);
    const isBare = hosts === undefined;
    this.hosts = isBare
      ? usual.hosts
      : (hosts || '127.0.0.1').split(',').map((host) => withPort(host, rules.port));
    if (match === null || !this.hosts.every((host) => URL.canParse(`http://${host}`))) {
      const source = match !== null && isBare ? this.#nameOf('servers') : text;
      throw urlError(
        source,
        'is not valid: give scheme://host:port, or several hosts separated by commas.',
      );
    }
    this.path = (isBare ? usual.path : path).replace(/\/$/, '');
    // The variables describe one cluster. A URL that names another, such as a mirror's other side, speaks for itself.
    const isNamed =
      this.get('servers') !== undefined && this.hosts.every((host) => usual.hosts.includes(host));
    if (this.get('servers') !== undefined && !isNamed) {
      const kept = forAnyCluster.flatMap((name) => rules.variables[name] ?? []);
      this.#environment = Object.fromEntries(kept.map((name) => [name, environment[name]]));
    }
    const isImplied =
      this.has('ca') || this.has('cert') || ((isBare || isNamed) && this.#isUsuallyTls);
    this.isTls = this.has('tls') ? this.get('tls') === 'true' : isImplied;
    if (this.has('tls') && !this.isTls && this.#flag('tls') !== false) {
      log?.warn({ reason: 'only tls=true turns it on' }, 'TLS is off');
    }
  }

  /** Whether the server's own tool would use TLS with these variables. */
  get #isUsuallyTls(): boolean {
    const servers = this.get('servers');
    if (servers?.includes('https://') === true || this.#flag('tls') === true) return true;
    if (this.#rules.isTlsByFiles !== true || servers?.includes('://') !== false) return false;
    return this.#flag('plain') === false || (this.get('ca') ?? this.get('cert')) !== undefined;
  }

  /** Whether the URL itself has a setting. */
  has(name: string): boolean {
    return this.#query.has(name);
  }

  /** Returns a setting from the URL, or else from its variable. An empty variable counts as unset. */
  get(name: string): string | undefined {
    return (
      this.#query.get(name) ?? (this.#environment[this.#rules.variables[name] ?? ''] || undefined)
    );
  }

  number(name: string): number | undefined {
    const text = this.get(name);
    if (text === undefined || /^\d+$/.test(text)) return text === undefined ? text : Number(text);
    throw urlError(`${name}=${text}`, 'is not valid: give a whole number.');
  }

  /**
   * Returns a function that reads the file, or the folder of certificates, that a setting names.
   *
   * @throws FolkmootError `ERR_OPTION` if it cannot be read now. A variable that 0.5.0 ignored causes only a warning.
   */
  async file(name: string): Promise<(() => Promise<string>) | undefined> {
    const path = this.get(name);
    if (path === undefined) return undefined;
    const read = async (): Promise<string> => {
      try {
        const paths = name === 'caFolder' ? await filesIn(path) : [path];
        const files = await Promise.all(paths.map((each) => loadBytes(each, secretFileBytesMax)));
        // A bundle of certificates can have comments in any encoding.
        return files
          .map((bytes) => (name.endsWith('File') ? decodeText(bytes) : bytes.toString()))
          .join('\n');
      } catch (cause) {
        const message = `${this.#nameOf(name)} cannot be read: ${errorMessage(cause)}`;
        throw new FolkmootError('ERR_OPTION', message, { value: path });
      }
    };
    const isRequired = this.has(name) || name === 'ca';
    let reason = `${this.#nameOf(name)} names an empty file`;
    const first = await read().catch((error: unknown) => {
      if (isRequired) throw error;
      reason = errorMessage(error);
      return '';
    });
    if (!isRequired && first.trim() === '') {
      this.#log?.warn({ reason }, 'a variable is ignored');
      return undefined;
    }
    const stats = await stat(path);
    // A pipe can be read only once.
    return stats.isFile() || stats.isDirectory() ? read : () => Promise.resolve(first);
  }

  /** Returns the option `tls`, which follows the changes of its files. */
  async tls(): Promise<(() => Promise<CheckTlsInput>) | undefined> {
    if (!this.isTls) return undefined;
    const ca = (await this.file('ca')) ?? (await this.file('caFolder'));
    const pair = [await this.file('cert'), await this.file('key')];
    // Half a pair is useless. It is an error only if the URL asks for it.
    const isUsed = !pair.includes(undefined) || this.has('cert') || this.has('key');
    const [cert, key] = isUsed ? pair : [];
    const servername = this.get('servername');
    const skipVerify = this.#flag('skipVerify') ?? this.#flag('verify') === false;
    return async () =>
      given({ ca: await ca?.(), cert: await cert?.(), key: await key?.(), servername, skipVerify });
  }

  /** Reads a boolean in the spellings of Go's tools. */
  #flag(name: string): boolean | undefined {
    const text = this.get(name) ?? '';
    return /^(?:[01tf]|true|false)$/i.test(text) ? /^[1t]/i.test(text) : undefined;
  }

  #nameOf(name: string): string {
    return this.has(name) ? `The setting ${name}` : `$${this.#rules.variables[name]}`;
  }
}

/** Parses a variable such as `ETCDCTL_ENDPOINTS`. A Unix socket stands for this machine. */
function usualServers(text: string | undefined, port: number): Pick<ServerUrl, 'hosts' | 'path'> {
  const list = text === undefined || /^unixs?:/.test(text) ? ['127.0.0.1'] : text.split(',');
  const servers = list.map((server) => {
    const [, scheme, host = '', path = ''] =
      /^(?:(https?):\/\/)?([^/]*)(.*)$/s.exec(server.trim()) ?? [];
    const schemePort = scheme === 'https' ? 443 : 80;
    return { host: withPort(host, scheme === undefined ? port : schemePort), path };
  });
  return {
    hosts: servers.map(({ host }) => host),
    path: servers[0]?.path ?? '',
  };
}

function withPort(host: string, port: number): string {
  return /:\d+$/.test(host) ? host : `${host}:${port}`;
}

async function filesIn(folder: string): Promise<readonly string[]> {
  const paths = (await readdir(folder)).map((name) => join(folder, name));
  const files = await Promise.all(
    paths.map(async (path) => ((await stat(path)).isFile() ? [path] : [])),
  );
  return files.flat();
}

type Given<Options> = { [Name in keyof Options]?: NonNullable<Options[Name]> };

/** Leaves out the options that have no value, so that their defaults apply. */
export function given<Options extends object>(options: Options): Given<Options> {
  return Object.fromEntries(
    Object.entries(options).filter(([, value]) => value !== undefined),
  ) as Given<Options>;
}

export function urlError(text: string, reason: string): FolkmootError {
  return new FolkmootError('ERR_OPTION', `'${text}' ${reason}`, { value: text });
}
