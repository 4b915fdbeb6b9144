/** Derives findings about the network, the machine and other nodes from this node's own statistics. */

import type { NodeStats } from '../../index.ts';
import type { Address } from '../../model/addresses/address.ts';
import type { NodeInternals } from '../../node/internals.ts';
import { isReachable, needlessOptOutText, openPortText } from '../../node/open-port.ts';
import type { Freeze } from '../../registry/api.ts';
import type { Finding } from './examination.ts';

/** The node's statistics before and after the tests. If an error counter rose in between, the problem still exists. */
export interface Numbers {
  readonly before: NodeStats;
  readonly after: NodeStats;
}

/** Shortest process pause that causes a warning. On a LAN, such a pause can make this node answer a probe too late. */
const pauseMsBad = 500;
/**
 * Lowest Lifeguard health score that gets the verdict `fail`. The scale is 0 (best) to 8 (worst). At this score, a node
 * sends its probes at much longer intervals.
 */
const healthScoreBad = 4;

const wireDrops = {
  undecryptable: 'packets that no installed key decrypts',
  'not-encrypted': 'packets that are not encrypted, though this cluster is',
  encrypted: 'encrypted packets, though this node has no key',
  label: 'packets with a different or missing label',
} as const;

const wireRemedies = {
  undecryptable:
    'compare the keys of all members (folkmoot keys -list), and check what else sends to this port',
  'not-encrypted':
    'give the senders the key of the cluster (-encrypt), or keep strangers off this port',
  encrypted: 'give this node the key of the cluster (-encrypt), or keep strangers off this port',
  label: 'give all members the same -label, or keep the other cluster off this port',
} as const;

/** Whether any packet with a wrong encryption key or label has arrived. */
export function hasStrangers({ wireDrops: drops }: NodeStats): boolean {
  return Object.keys(wireDrops).some((kind) => (drops[kind as keyof typeof wireDrops] ?? 0) > 0);
}

/** Reports whether this node receives packets that have a wrong encryption key or label. */
export function wireFindings({ before, after }: Numbers): readonly Finding[] {
  const kinds = Object.keys(wireDrops) as (keyof typeof wireDrops)[]; // `Object.keys` returns `string[]`.
  const findings = kinds.flatMap((kind): Finding[] => {
    const count = after.wireDrops[kind] ?? 0;
    if (count === 0) return [];
    const isNow = count > (before.wireDrops[kind] ?? 0);
    const when = isNow ? 'and they still come' : 'none of them during this test';
    const text = `${count} ${wireDrops[kind]} were dropped since the start, ${when}`;
    const check = kind === 'label' ? 'label' : 'keys';
    return [{ check, verdict: isNow ? 'fail' : 'warn', text, remedy: wireRemedies[kind] }];
  });
  if (findings.length > 0) return findings;
  const state = after.encrypted ? 'encrypted' : 'not encrypted';
  const text = `gossip is ${state}, and nobody was heard with another key or label`;
  return [{ check: 'keys', verdict: 'ok', text }];
}

/** Warns if other machines can join without a key. Otherwise returns no finding. */
export function accessFindings(
  { encrypted }: Pick<NodeStats, 'encrypted'>,
  bound: Address,
): readonly Finding[] {
  if (encrypted || !isReachable(bound)) return [];
  const remedy =
    'give all members a key (folkmoot keygen, then -encrypt), or close the port to strangers';
  return [{ check: 'access', verdict: 'warn', text: openPortText(bound), remedy }];
}

/** Warns if only the key keeps strangers out, because the refusal to start without one is turned off. */
export function optOutFindings(
  { encrypted }: Pick<NodeStats, 'encrypted'>,
  { allowUnencrypted, limits }: Pick<NodeInternals, 'allowUnencrypted' | 'limits'>,
): readonly Finding[] {
  if (!encrypted || !allowUnencrypted) return [];
  const remedy = 'remove that setting';
  return [{ check: 'access', verdict: 'warn', text: needlessOptOutText(limits), remedy }];
}

/** Checks that the UDP receive buffer has at least `wanted` bytes. If the size is unknown (0), the check passes. */
export function bufferFinding({ receiveBufferBytes }: NodeStats, wanted: number): Finding {
  const check = 'receive-buffer';
  const size = `${receiveBufferBytes} bytes`;
  if (receiveBufferBytes === 0 || receiveBufferBytes >= wanted) {
    return { check, verdict: 'ok', text: `the kernel grants a UDP receive buffer of ${size}` };
  }
  return {
    check,
    verdict: 'warn',
    text: `the kernel grants a UDP receive buffer of ${size}, less than the ${wanted} wanted: bursts may be lost`,
    remedy: `sysctl -w net.core.rmem_max=${wanted}, then start the agent again`,
  };
}

export function healthFinding({ healthScore, refutations }: NodeStats): Finding {
  const check = 'health';
  const text = `local health is ${healthScore} (0 is best, 8 worst); ${refutations} suspicions of this node were refuted since the start`;
  if (healthScore === 0) return { check, verdict: 'ok', text };
  const remedy =
    'probes go unanswered, or this node answers late: check its load, and the TCP and UDP findings above';
  return { check, verdict: healthScore >= healthScoreBad ? 'fail' : 'warn', text, remedy };
}

export function pauseFinding({ pausedMsMax }: NodeStats): Finding {
  const check = 'pauses';
  const text = `the longest time that gossip stood still since the start was ${Math.round(pausedMsMax)} ms`;
  if (pausedMsMax < pauseMsBad) return { check, verdict: 'ok', text };
  const remedy =
    'give the machine more CPU, or look for what stops its processes (suspended, swapping, throttled): other members suspect a node that is silent for this long';
  return { check, verdict: 'warn', text, remedy };
}

/** Reports restarts of the engine's thread. Returns no finding if there were none. */
export function restartFindings({ restarts }: NodeStats): readonly Finding[] {
  if (restarts === 0) return [];
  const text = `the gossip thread was lost and restarted ${restarts} times`;
  return [
    {
      check: 'restarts',
      verdict: 'warn',
      text,
      remedy: 'the log of the agent says why (folkmoot monitor)',
    },
  ];
}

export function membersFinding(
  alive: number,
  failed: readonly string[],
  longGone: number,
): Finding {
  const check = 'members';
  if (failed.length === 0) {
    const rest = longGone === 0 ? 'none has failed' : `${longGone} failed over ten minutes ago`;
    return { check, verdict: 'ok', text: `${alive} members are alive, ${rest}` };
  }
  const [first = ''] = failed;
  return {
    check,
    verdict: 'warn',
    text: `${alive} members are alive, ${failed.length} failed, such as ${first}`,
    remedy: `folkmoot why ${first} explains the failure; folkmoot force-leave removes a member that will not come back`,
  };
}

export function freezeFindings(freeze: Freeze): readonly Finding[] {
  if (!freeze.isFrozen)
    return [{ check: 'registry', verdict: 'ok', text: 'services are as current as the members' }];
  const text = `the registry is frozen: ${freeze.text}`;
  const remedy =
    'the freeze ends by itself when the cluster has recovered; check the TCP and UDP findings above';
  return [{ check: 'registry', verdict: 'warn', text, remedy }];
}
