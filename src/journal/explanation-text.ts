/** Formats the explanation of a member's status as text for a terminal or a log, with one line per step. */

import type { Reasons } from './explanation.ts';
import { agoText, durationText, timeText } from './time-text.ts';

/** Formats the explanation, with ages relative to `now` (Unix epoch ms). The last line has no `\n`. */
export function explanationText(reasons: Reasons, now: number): string {
  const { chain } = reasons;
  const agos = chain.map(({ at }) => agoText(at, now));
  const width = Math.max(0, ...agos.map(({ length }) => length));
  const steps = chain.map(
    ({ at, text }, index) => `${timeText(at)}  ${(agos[index] ?? '').padEnd(width)}  ${text}`,
  );
  const lines = [headline(reasons, now), ...steps, ...referrals(reasons), ...remarks(reasons)];
  return lines.join('\n');
}

/**
 * Says what is known of the reason for a failure that another member has declared. Gossip carries only the verdict, and
 * that member may be gone by now.
 */
export function referrals({ observer, chain }: Pick<Reasons, 'observer' | 'chain'>): string[] {
  const facts = chain.flatMap(({ entries }) => entries.map(({ fact }) => fact));
  const verdict = facts.findLast((fact) => fact.kind === 'node-failed');
  if (verdict?.cause.kind !== 'gossip' || verdict.from === '' || verdict.from === observer)
    return [];
  const suspicion = facts.findLast(
    ({ kind }) => kind === 'node-suspected' || kind === 'node-refuted',
  );
  const cause =
    verdict.cause.wasRefused === true
      ? 'Its port refuses connections, so its process is gone.'
      : suspicion?.kind === 'node-suspected'
        ? 'It did not refute the suspicion in time.'
        : 'No suspicion came first, so probably its process is gone.';
  return [`${cause} The log of ${verdict.from} has the details.`];
}

function headline({ name, observer, status, since }: Reasons, now: number): string {
  if (status === 'unknown') return `${observer} knows nothing of a member called ${name}.`;
  const what =
    status === 'reaped'
      ? `${name} was a member, and its record is gone`
      : name === observer
        ? `${name} is ${status}, by its own view`
        : `${name} is ${status}, as ${observer} sees it`;
  if (since === undefined) return `${what}.`;
  return `${what}, since ${timeText(since)} (for ${durationText(now - since)}).`;
}

/** Returns notes about missing steps. The notes say what the explanation omits, and how to get those steps. */
function remarks({ name, status, gaps, refutedBefore, journalSince, chain }: Reasons): string[] {
  const lines: string[] = [];
  const more = `history({ name: '${name}' }) has them`;
  if (refutedBefore > 0) {
    const suspicions = refutedBefore === 1 ? 'suspicion' : 'suspicions';
    lines.push(`It refuted ${refutedBefore} earlier ${suspicions} since it came; ${more}.`);
  }
  if (journalSince === undefined || (status !== 'unknown' && !gaps.includes('dropped')))
    return lines;
  const begin = `the journal goes back to ${timeText(journalSince)} only`;
  const remedy = 'a larger journalEntriesMax (journal_entries_max on an agent) reaches further';
  if (status === 'unknown') lines.push(`If there was one: ${begin}; ${remedy}.`);
  else if (chain.length === 0) lines.push(`Why is not known any more: ${begin}; ${remedy}.`);
  else lines.push(`What was before is not known any more: ${begin}; ${remedy}.`);
  return lines;
}
