// The steps that the disks of a scenario can take. A disk may hear any mix of the rows that the others have ever published.
import { memo, subsetsOf, Table } from './tables.mjs';

/** `a` is the disk a under the node a. `A` is an unused disk that replaces it. `?a` is a as a witness, and `a>x` is a under the node x. */
const memberOf = (word) =>
  word[0] === '?' ? `${word[1]}@` : `${word[0]}@${word[2] ?? word[0].toLowerCase()}`;
const groupOf = (text) => text.split(' ').map(memberOf).sort();

/** The protocol without the record: a graph whose edges say how they move or delete data. */
export function protocolOf(rules, scenario, broken) {
  const disks = [...scenario.disks];
  const ballots = scenario.ballots.map(([epoch, round, next]) => ({
    epoch,
    round,
    next: groupOf(next),
  }));
  const [rows, pasts, states] = [new Table(), new Table(), new Table()];
  const rowId = ({ era, epoch, group, missed, copy, promised, voted, isFenced }) =>
    rows.idOf({
      era,
      epoch,
      group,
      missed,
      copy,
      promised,
      voted,
      isFenced: isFenced || undefined,
    });
  const row = (id) => rows.values[id];
  const first = { ...rules.unknownRow, epoch: scenario.epoch ?? 1, group: groupOf(scenario.group) };
  const isReplica = (disk) => rules.hasDisk(rules.replicasOf(first.group), `${disk}@`);
  const [appended, heards, noPast] = [new Map(), new Map(), pasts.idOf([])];
  const withRow = (past, id) =>
    memo(appended, past * 1e5 + id, () =>
      pasts.idOf(
        [...new Set([...pasts.values[past], rowId({ ...row(id), isFenced: false })])].sort(
          (a, b) => a - b,
        ),
      ),
    );

  // For each disk: self (undefined unless it runs), its row, its saved row, all that it has published, and the call that it runs.
  const start = disks.map((disk) => {
    const isUnborn = disk !== disk.toLowerCase();
    const copy = isReplica(disk) && !scenario.isNew ? 'whole' : 'none';
    const id = rowId(isUnborn ? rules.unknownRow : { ...first, copy });
    const past = pasts.idOf(isUnborn ? [] : [id]);
    return {
      self: isUnborn ? undefined : memberOf(disk),
      now: id,
      saved: id,
      past,
      call: undefined,
    };
  });
  const stateId = (all, faults) =>
    states.idOf(
      { all, faults },
      all.map((d) => `${d.self ?? ''} ${d.now} ${d.saved} ${d.past} ${d.call ?? ''}`).join() +
        faults,
    );
  stateId(start, scenario.faults ?? 0);

  /** What the rules yield for each mix of rows. Rows of other epochs matter only one at a time. */
  function outcomesOf(self, id, all) {
    const { epoch } = row(id);
    return memo(heards, `${self} ${id} ${all.map(({ past }) => past)}`, () => {
      const published = all.map(({ past }) => pasts.values[past].map(row));
      let mixes = [[]];
      const others = [];
      for (const [at, list] of published.entries()) {
        const same = list.filter((one) => one.epoch === epoch);
        if (same.length > 0)
          mixes = mixes.flatMap((mix) => same.map((one) => [...mix, [disks[at], one]]));
        for (const one of list) if (one.epoch !== epoch) others.push([[disks[at], one]]);
      }
      const out = { learnt: new Set(), fenced: new Set(), mayJoin: false, receivers: new Set() };
      for (const received of [...mixes, ...others].map((mix) => new Map(mix))) {
        const learnt = rules.learn(self, row(id), received);
        if (learnt !== row(id)) out.learnt.add(rowId(learnt));
        const fenced = rules.fence(row(id), received);
        if (fenced !== row(id)) out.fenced.add(rowId(fenced));
        out.mayJoin ||= rules.mayJoin(self, row(id), received);
        for (const one of rules.receiversOf(row(id), received)) out.receivers.add(one);
      }
      return out;
    });
  }

  function edgesOf(id) {
    const { all, faults } = states.values[id];
    const edges = [];
    const servingAt = (node) =>
      all.findIndex((d) => d.self && rules.nodeOf(d.self) === node && row(d.now).copy === 'whole');
    for (const [at, disk] of all.entries()) {
      if (disk.self === undefined) continue;
      const { self } = disk;
      const now = row(disk.now);
      const add = (label, change, effect, cost = 0, others = all) =>
        cost <= faults &&
        edges.push({
          label,
          at,
          to: stateId(others.with(at, { ...disk, ...change }), faults - cost),
          ...effect,
        });
      const save = (next, isSaved = true) => {
        const nextId = rowId(next);
        return {
          now: nextId,
          saved: isSaved ? rowId({ ...next, isFenced: false }) : disk.saved,
          past: withRow(disk.past, nextId),
          call: undefined,
        };
      };
      const out = outcomesOf(self, disk.now, all);

      for (const learnt of out.learnt) {
        const { epoch, group, copy } = row(learnt);
        // The worst case for a copy that no longer counts is that it is released at once.
        const isKept = copy === 'whole' || (copy === 'none' && now.copy === 'none' && !disk.call);
        const change = save(row(learnt), !scenario.savesLate);
        if (broken === 'old acquire' && disk.call === 'copied') change.call = 'copied';
        add(`learns ${epoch}: ${group}`, change, isKept || change.call ? {} : { clears: true });
      }
      for (const ballot of ballots) {
        const concerns = rules.hasDisk(now.group, self) || rules.hasDisk(ballot.next, self);
        // Nobody can name a disk before it exists.
        const exists = (member) => all[disks.indexOf(rules.diskOf(member))].past !== noPast;
        if (ballot.epoch !== now.epoch || !concerns || !ballot.next.every(exists)) continue;
        const next = rules.promise(now, ballot);
        const call = disk.call === 'copied' ? disk.call : undefined;
        if (next !== now)
          add(`promises ${ballot.round}: ${ballot.next}`, {
            ...save(next, broken !== 'unsaved promise'),
            call,
          });
      }
      if (rules.mayStart(self, now)) add('starts', save({ ...now, copy: 'whole' }));
      // Only the source's data at the start of the call counts, so the call is one step, and joining is another.
      if (out.mayJoin && (disk.call === 'copied' || broken === 'no acquire'))
        add('joins', save({ ...now, copy: 'whole' }));
      const isNamed = ballots.some(({ epoch, next }) => epoch >= now.epoch && next.includes(self));
      if (
        now.copy !== 'whole' &&
        disk.call === undefined &&
        isNamed &&
        (out.mayJoin || scenario.acquiresEarly)
      ) {
        for (const source of rules.sourcesOf(now)) {
          const from = servingAt(rules.nodeOf(source));
          if (from >= 0)
            add(`acquires from ${source}`, { call: 'copied' }, { from, into: 1 << at });
        }
      }
      for (const fenced of rules.hasDisk(now.group, self) ? out.fenced : []) {
        if (now.copy !== 'whole') {
          add('votes without a copy', save(rules.vote(row(fenced), [])));
          continue;
        }
        const wanted = rules.replicasOf(now.promised.next);
        for (const sent of subsetsOf(wanted.filter((one) => out.receivers.has(one)))) {
          const targets = sent.map((one) => servingAt(rules.nodeOf(one)));
          if (targets.includes(-1) || wanted.length - sent.length > (scenario.skips ?? 0)) continue;
          const into =
            broken === 'no sync' ? 0 : targets.reduce((bits, one) => bits | (1 << one), 0);
          add(
            `fences, and syncs to ${sent}`,
            { now: fenced, call: `to ${sent}` },
            { from: at, into },
          );
        }
      }
      if (disk.call?.startsWith('to ')) {
        const sent = disk.call.slice(3).split(',').filter(Boolean);
        add('votes', save(rules.vote(now, sent), broken !== 'unsaved vote'));
      }
      if (scenario.crashes && (disk.now !== disk.saved || disk.call)) {
        // `stored` tells a restarted disk that a copy has been released.
        const back = now.copy === 'whole' ? row(disk.saved) : rules.lose(row(disk.saved));
        add('crashes', { now: rowId(back), saved: rowId(back), call: undefined }, {}, 1);
      }
      if (scenario.damages?.includes(disks[at]) && now.copy === 'whole')
        add('loses its copy', save(rules.lose(now)), { clears: true }, 1);
      if (scenario.renames?.[disks[at]] && self === memberOf(disks[at]))
        add(
          'gets a new name',
          { self: `${disks[at]}@${scenario.renames[disks[at]]}`, now: disk.saved, call: undefined },
          {},
          1,
        );
      if (scenario.wipes?.includes(disks[at])) {
        const heir = disks.indexOf(disks[at].toUpperCase());
        const born = {
          ...all[heir],
          self: `${disks[heir]}@${rules.nodeOf(self)}`,
          past: withRow(all[heir].past, all[heir].now),
        };
        const gone = rowId(rules.unknownRow);
        add(
          'is wiped',
          { self: undefined, now: gone, saved: gone, call: undefined },
          { clears: true },
          1,
          all.with(heir, born),
        );
      }
    }
    return edges;
  }

  /** Whether two disks have ever known different groups for one epoch. */
  function isForked(id) {
    const known = states.values[id].all.flatMap(({ past }) => pasts.values[past].map(row));
    const groups = new Map();
    return known.some(
      ({ epoch, group }) => memo(groups, epoch, () => group.join()) !== group.join(),
    );
  }
  return { disks, states, row, edgesOf, isForked, isReplica };
}
