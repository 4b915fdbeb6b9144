/** Parses the seeds `exec=…` and `provider=…`, in the syntax of HashiCorp's go-discover. */

import { FolkmootError } from '../model/error.ts';
import { refuseUnknown } from '../options/known-options.ts';
import { redactAddress } from '../system/secrets/secrets.ts';
import { runForSeeds } from './exec.ts';
import { kubernetesSource } from './kubernetes.ts';
import type { Mdns } from './mdns/mdns.ts';
import { checkCluster } from './mdns/mdns-names.ts';
import type { SeedSource } from './source.ts';

type Settings = ReadonlyMap<string, string>;

const providers = new Map<string, (settings: Settings) => Omit<SeedSource, 'isDynamic'>>([
  ['k8s', (settings) => ({ name: 'provider=k8s', lookUp: kubernetesSource(settings) })],
  ['mdns', mdnsSource],
]);

/** Whether a seed names a provider or a command, rather than an address. */
export function isProviderSeed(text: string): boolean {
  return /^\s*exec=|(?:^|\s)"?provider"?\s*=/.test(text);
}

/**
 * Creates the source for a `provider=` or `exec=` seed. Errors never quote the seed, which may contain a secret.
 *
 * @throws FolkmootError `ERR_OPTION`.
 */
export function providerSource(text: string): SeedSource {
  const command = /^\s*exec=(?<command>.*)$/s.exec(text)?.groups?.['command'];
  if (command !== undefined) return { ...execSource(command.trim()), isDynamic: true };
  const settings = parseSettings(text);
  const name = settings.get('provider') ?? '';
  const provider = providers.get(name);
  if (provider === undefined) {
    throw seedError(
      `There is no seed provider ${JSON.stringify(redactAddress(name))}; Folkmoot has ${[...providers.keys()].join(' and ')}. ` +
        'For any other, give a command that prints the addresses: exec=COMMAND (see docs/guides/CLOUD-SEEDS.md).',
    );
  }
  settings.delete('provider');
  return { ...provider(settings), isDynamic: true };
}

function execSource(command: string): Omit<SeedSource, 'isDynamic'> {
  if (command === '') throw seedError('The seed exec= needs a command that prints addresses.');
  // Put only the program in the source's name, because arguments and environment variables might contain secrets.
  const program = /^[\w./-]+(?=\s|$)/.exec(command)?.[0] ?? '…';
  return {
    name: `exec=${program}`,
    lookUp: (signal) => runForSeeds(command, signal),
  };
}

const goDiscoverMdnsKeys = ['service', 'domain', 'timeout', 'v4', 'v6'];

function mdnsSource(settings: Settings): Omit<SeedSource, 'isDynamic'> {
  const foreign = goDiscoverMdnsKeys.filter((key) => settings.has(key));
  if (foreign.length > 0) {
    const given = foreign.map((key) => `${key}=${redactAddress(settings.get(key) ?? '')}`);
    throw seedError(
      `${given.join(' ')} belongs to go-discover's provider mdns, which looks for services that another program announces. ` +
        "Folkmoot's members announce themselves: give all of them provider=mdns cluster=NAME.",
    );
  }
  refuseUnknown('mdns', Object.fromEntries(settings), ['cluster', 'interface']);
  const cluster = settings.get('cluster') ?? '';
  if (cluster === '') throw seedError('The seed provider=mdns needs a name: add cluster=NAME.');
  checkCluster(cluster, 'mdns.cluster');
  const plan = { cluster, interface: settings.get('interface'), ipv4: true, ipv6: true };
  let opening: Promise<Mdns> | undefined;
  return {
    name: 'provider=mdns',
    lookUp: async (signal, { name: nodeName, address }) => {
      opening ??= import('./mdns/mdns.ts').then(({ openMdns }) =>
        openMdns({ ...plan, nodeName, address }),
      );
      const mdns = await opening.catch((error: unknown) => {
        // Forget the failed attempt, so that the next look-up opens the sockets again. The network may be up by then.
        opening = undefined;
        throw error;
      });
      return mdns.lookUp(signal);
    },
    close: () => {
      opening?.then((mdns) => mdns.close()).catch(() => undefined);
    },
  };
}

/**
 * Parses `key=value` pairs. A value with spaces needs double quotes. Inside quotes, `\` is the escape character. Spaces
 * around `=` are allowed. In `a= b=c`, the value of `a` is empty, as happens with an unset shell variable.
 */
function parseSettings(text: string): Map<string, string> {
  const pair =
    /\s*(?<quote>"?)(?<key>[^\s="]+)\k<quote>\s*=(?:\s*"(?<quoted>(?:[^"\\]|\\.)*)"(?!\s*=)|(?:\s+(?![^\s=]+\s*=|\s))?(?<bare>[^\s"]*))(?=\s|$)/y;
  const settings = new Map<string, string>();
  const end = text.trimEnd().length;
  while (pair.lastIndex < end) {
    const at = pair.lastIndex;
    const { key, quoted, bare } = pair.exec(text)?.groups ?? {};
    if (key === undefined) {
      throw seedError(
        `A provider= seed cannot be read after character ${at}. Write it as key=value pairs, such as provider=k8s label_selector="app=web".`,
      );
    }
    if (settings.has(key)) throw seedError(`A provider= seed has the key ${key} twice.`);
    settings.set(key, quoted?.replaceAll(/\\(.)/g, '$1') ?? bare ?? '');
  }
  return settings;
}

function seedError(message: string): FolkmootError {
  return new FolkmootError('ERR_OPTION', message, { option: 'seeds', value: undefined });
}
