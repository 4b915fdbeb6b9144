/** Formats facts as English sentences: what happened, which node reported it, and why. */

import { capabilityKey } from '../catalogue/capability.ts';
import { formatAddress, sameAddress } from '../model/addresses/address.ts';
import type { Cause, Fact, NodeDescription, ProbeReport } from '../model/members/fact.ts';
import type { LamportTime } from '../model/members/lamport.ts';
import type { Member, Tags } from '../model/members/member.ts';
import { mayBeRestart } from './status-start.ts';
import { durationText } from './time-text.ts';

/** The context that is needed to describe a change of a member. */
export interface Setting {
  /** The name of the local node, whose journal is being described. */
  readonly observer: string;
  /** The member's record before the change. */
  readonly before: Member | undefined;
  /** When the current suspicion began; `undefined` if there is none. */
  readonly suspectedAt: number | undefined;
  /** The member that began the suspicion. After a probe on demand, it can accuse a second time. */
  readonly accuser: string | undefined;
  /** Number of other members that have confirmed the current suspicion. */
  readonly confirmations: number;
  /** The name of the node at an `ip:port`, if it is known. */
  readonly nameAt: (address: string) => string | undefined;
}

/** Describes a membership change in one English sentence. See `consequenceText` for the effects of a change. */
export function sentenceOf(fact: Fact, setting: Setting): string {
  const { observer } = setting;
  const received = receivedText(fact.cause, setting);
  switch (fact.kind) {
    case 'node-joined':
      return joinedText(fact, fact.cause, setting);
    case 'node-refreshed':
      return mayBeRestart(fact, setting.before)
        ? restartText(fact, setting)
        : refreshedText(fact, setting);
    case 'node-refuted':
      return `It refuted the suspicion${afterText(setting.suspectedAt, fact.at)}, with incarnation ${fact.incarnation}${received}.`;
    case 'node-suspected':
      return suspectedText(fact.cause, fact.from, setting);
    case 'suspicion-confirmed':
      return confirmedText(fact.cause, fact.from, setting);
    case 'node-failed':
      return failedText(fact, setting);
    case 'node-left':
      return leftText(fact.cause, setting);
    case 'node-forgotten':
      return `${observer} forgot its address${fact.cause.kind === 'expiry' ? `, after it was gone for ${durationText(fact.cause.afterMs)}` : ''}.`;
    case 'name-conflicted':
      return `Another node claimed its name from ${formatAddress(fact.other)}${received}, and was not believed: the name is known at ${formatAddress(fact.existing)}.`;
    case 'member-joined':
      return `It became a member${received}.`;
    case 'member-updated':
      return `It changed its tags${received}.`;
    case 'member-leaving':
      return leavingText(fact.cause, fact.statusTime, setting);
    case 'member-stayed':
      return `A newer join intent (Lamport time ${fact.statusTime}${fromText(fact.cause, setting)}) took the leave back.`;
    case 'member-time-advanced':
      return `An intent at Lamport time ${fact.statusTime} changed nothing${received}.`;
    case 'member-left':
      return forcedText(fact.cause, fact.statusTime, setting);
    case 'member-failed':
      return `It counts as failed${received}.`;
    case 'member-reaped':
      return reapedText(fact.cause, fact.reason, setting);
    default:
      return fact satisfies never;
  }
}

/** Returns a sentence about `fact`, which is a consequence of `first`. Returns `''` if `fact` needs no mention. */
export function consequenceText(fact: Fact, first: Fact): string {
  if (fact.kind === 'member-joined' && fact.memberState === 'leaving') {
    return ` Its leave intent (Lamport time ${fact.statusTime}) had been heard before, so it is leaving at once.`;
  }
  if (fact.kind === 'member-left' && first.kind === 'node-failed') {
    return ' It had announced before that it leaves, so it counts as left.';
  }
  if (fact.kind === 'member-failed' && first.kind === 'node-left') {
    return ' No leave intent of it had been heard, so it counts as failed.';
  }
  if (fact.kind === 'member-updated' && 'tags' in first) {
    return tagsText(fact.previousTags, first.tags);
  }
  return fact.kind === 'member-reaped'
    ? ' Its record was removed at once, because the force-leave asked for that (prune).'
    : '';
}

/** Describes changed tags, for example ` Its tags changed: version=2 (was 1), no zone (was eu).` */
function tagsText(before: Tags, after: Tags): string {
  const changes = changedTags(before, after).map((key) => {
    const now = after.has(key) ? `${key}=${after.get(key)}` : `no ${key}`;
    return before.has(key) ? `${now} (was ${before.get(key)})` : now;
  });
  const isOpened =
    after.has(capabilityKey) && before.get(capabilityKey) !== after.get(capabilityKey);
  return [
    isOpened ? ' Its registry was opened.' : '',
    changes.length === 0 ? '' : ` Its tags changed: ${changes.join(', ')}.`,
  ].join('');
}

/** Returns the keys of the tags that were added, removed or changed. Ignores Folkmoot's own tag `rg`. */
export function changedTags(before: Tags, after: Tags): readonly string[] {
  return [...new Set([...after.keys(), ...before.keys()])].filter(
    (key) => key !== capabilityKey && before.get(key) !== after.get(key),
  );
}

/** Describes the Lifeguard health score (`awareness`) of the node named `observer`. */
export function healthText(observer: string, awareness: number): string {
  const meaning = awareness === 0 ? 'healthy' : 'it may itself be slow to hear';
  return `local health of ${observer}: ${awareness} (${meaning})`;
}

function joinedText(
  fact: NodeDescription & { readonly at: number },
  cause: Cause,
  setting: Setting,
): string {
  const { before, observer } = setting;
  if (cause.kind === 'command') return `${observer} was started.`;
  const received = receivedText(cause, setting);
  if (before === undefined || before.memberState === 'none') {
    const place = `at ${formatAddress(fact.address)}${received}`;
    // A push/pull lists all members, also those that joined long before this node started.
    return cause.kind === 'push-pull'
      ? `${observer} learned of it ${place}.`
      : `It joined ${place}.`;
  }
  const gone = before.memberState === 'left' ? 'left' : 'failed';
  const moved = sameAddress(before, fact.address)
    ? ''
    : `, now at ${formatAddress(fact.address)} instead of ${formatAddress(before)}`;
  const since = before.goneSince ?? before.nodeStateSince;
  return `It came back, ${durationText(fact.at - since)} after it had ${gone}${moved}, with incarnation ${fact.incarnation}${received}.`;
}

function restartText({ cause }: Fact, setting: Setting): string {
  const received = receivedText(cause, setting);
  if (setting.before?.tags.has(capabilityKey) === true)
    return `It restarted before ${setting.observer} missed it${received}.`;
  return `It announced itself anew${received}. It may have restarted, or refuted a suspicion that ${setting.observer} had not heard of.`;
}

function refreshedText(
  fact: { readonly cause: Cause; readonly incarnation: number },
  setting: Setting,
): string {
  const { cause, incarnation } = fact;
  if (cause.kind !== 'refutation')
    return `It announced itself anew${receivedText(cause, setting)}.`;
  const { accuser, claim } = cause;
  const { observer } = setting;
  // A push/pull names no accuser, so the engine gives its own name.
  const claimant = ['', observer].includes(accuser) ? 'Another node' : nameText(accuser, setting);
  const claimed =
    claim === 'alive' ? `something else of ${observer}` : `that ${observer} is ${claim}`;
  return `${claimant} claimed ${claimed}. ${observer} refuted that, with incarnation ${incarnation}.`;
}

function suspectedText(cause: Cause, from: string, setting: Setting): string {
  const { observer } = setting;
  if (cause.kind === 'probe') {
    return `${probeText(cause.report, observer)} So ${observer} suspects it.`;
  }
  if (cause.kind === 'process-gone') {
    return `${goneText(cause)} Nobody else found the same in time, so ${observer} suspects it.`;
  }
  if (cause.kind === 'push-pull') {
    return `A push/pull with ${viaText(cause.via, setting)} showed it as suspect or failed. ${observer} takes that for a suspicion only: the other side may be the one that is cut off.`;
  }
  return `${who(from)} suspects it${receivedText(cause, setting)}.`;
}

function confirmedText(cause: Cause, from: string, setting: Setting): string {
  const claim =
    from === setting.accuser
      ? `${who(from)} still suspects it`
      : `${who(from)} suspects it too (confirmation ${setting.confirmations})`;
  if (cause.kind === 'probe') {
    return `${probeText(cause.report, setting.observer)} So ${claim}.`;
  }
  return `${claim}${receivedText(cause, setting)}.`;
}

function failedText(
  fact: { readonly cause: Cause; readonly from: string; readonly at: number },
  setting: Setting,
): string {
  const { cause, from, at } = fact;
  if (cause.kind === 'process-gone')
    return `${goneText(cause)} So ${who(from)} declared it failed.`;
  if (cause.kind !== 'suspicion-timeout') {
    const after = afterText(setting.suspectedAt, at);
    return `${who(from)} declared it failed${after}${receivedText(cause, setting)}.`;
  }
  const { accusers, wanted, timeoutMs, awareness, nackedBy } = cause;
  const [first = '', ...others] = accusers;
  const confirmed =
    wanted === 0
      ? 'no confirmations are waited for in a cluster so small'
      : `${others.length} of ${wanted} wanted confirmations${others.length === 0 ? '' : ` (${others.join(', ')})`}`;
  const absent =
    nackedBy === undefined
      ? ''
      : ` It had missed a roll call by ${setting.observer}, in which ${nackedBy.join(', ')} had no answer from it either (nack); that stands for all confirmations.`;
  return `The suspicion by ${who(first)} ran out after ${durationText(timeoutMs)} without a refutation; ${confirmed}.${absent} So ${who(from)} declared it failed; ${healthText(setting.observer, awareness)}.`;
}

function goneText({ witnesses, checkedForMs }: Extract<Cause, { kind: 'process-gone' }>): string {
  const [observer = '', ...others] = witnesses;
  const also = others.length === 0 ? '' : `, and so did ${others.join(', ')}`;
  return `Its connections closed without a word. ${observer} looked twice in ${durationText(checkedForMs)} and found that its port refuses connections${also}: its process is gone.`;
}

function leftText(cause: Cause, setting: Setting): string {
  const { observer } = setting;
  if (cause.kind === 'command') return `${observer} announced to the others that it is gone.`;
  return cause.kind === 'push-pull'
    ? `A push/pull with ${viaText(cause.via, setting)} showed it as left.`
    : `It said itself that it is gone${receivedText(cause, setting)}.`;
}

function leavingText(cause: Cause, time: LamportTime, setting: Setting): string {
  if (cause.kind !== 'command') {
    return `It announced that it leaves, or was told to: leave intent at Lamport time ${time}${fromText(cause, setting)}.`;
  }
  const { observer } = setting;
  return cause.command === 'force-leave'
    ? `The user of ${observer} told it to leave: leave intent at Lamport time ${time}.`
    : `The user of ${observer} had it leave: leave intent at Lamport time ${time}.`;
}

function forcedText(cause: Cause, time: LamportTime, setting: Setting): string {
  const user = cause.kind === 'command' ? `The user of ${setting.observer}` : 'Somebody';
  return `${user} declared the failed member as left (force-leave): leave intent at Lamport time ${time}${fromText(cause, setting)}.`;
}

function reapedText(cause: Cause, reason: string, { before, observer }: Setting): string {
  if (reason === 'prune') return 'Its record was removed on request (force-leave with prune).';
  const state = reason === 'failed-timeout' ? 'failed' : 'left';
  const option =
    reason === 'failed-timeout'
      ? 'reconnectTimeoutMs, or reconnect_timeout on an agent'
      : 'tombstoneTimeoutMs, or tombstone_timeout on an agent';
  const howLong = cause.kind === 'expiry' ? ` for longer than ${durationText(cause.afterMs)}` : '';
  const member = before?.memberState === 'none' ? '' : `, so ${observer} reaped its record`;
  return `It had been ${state}${howLong} (${option}, unless it had a time of its own)${member}.`;
}

function probeText(report: ProbeReport, observer: string): string {
  const { relays, stream, timeoutMs, awareness } = report;
  const nacks = relays.filter(({ outcome }) => outcome === 'nack').map(({ name }) => name);
  const silent = relays.filter(({ outcome }) => outcome === 'silent').map(({ name }) => name);
  const parts = [
    relays.length === 0 ? 'there was nobody else to ask' : '',
    nacks.length === 0 ? '' : `${nacks.join(', ')} had no answer from it either (nack)`,
    silent.length === 0 ? '' : `${silent.join(', ')} did not say anything in time`,
    stream === 'failed' ? 'a probe over TCP failed too' : 'TCP was not tried',
    healthText(observer, awareness),
  ].filter((part) => part !== '');
  return `${observer} probed it and had no answer within ${durationText(timeoutMs)}: ${parts.join('; ')}.`;
}

/** Returns a phrase that says how the change arrived, or `''`. Example: `, heard by gossip from web-1`. */
function receivedText(cause: Cause, setting: Setting): string {
  switch (cause.kind) {
    case 'gossip':
      return `, heard by gossip from ${viaText(cause.via, setting)}`;
    case 'push-pull':
      return `, heard in a push/pull with ${viaText(cause.via, setting)}`;
    case 'intent':
      return `, by an intent at Lamport time ${cause.time}${fromText(cause, setting)}`;
    case 'command':
      return `, because the user of ${setting.observer} asked for it (${cause.command})`;
    case 'refutation':
    case 'probe':
    case 'suspicion-timeout':
    case 'process-gone':
    case 'expiry':
    case 'checkpoint':
    case 'consequence':
      return '';
    default:
      return cause satisfies never;
  }
}

function fromText(cause: Cause, setting: Setting): string {
  return 'via' in cause ? `, heard from ${viaText(cause.via, setting)}` : '';
}

function viaText(via: string, setting: Setting): string {
  if (via === '' || via === ':0') return 'a node that is not known any more';
  return nameText(via, setting);
}

function nameText(address: string, { nameAt }: Setting): string {
  const name = nameAt(address);
  return name === undefined ? address : `${name} (${address})`;
}

function who(name: string): string {
  return name === '' ? 'somebody' : name;
}

/** A phrase that says how long the suspicion lasted, if there was a suspicion. */
function afterText(since: number | undefined, at: number): string {
  return since === undefined ? '' : ` after ${durationText(at - since)}`;
}
