// Visits every reachable state of a scenario, breadth-first. One record is written, and then read.
//
// Each holder answers at its own time, and a write's answer may come long after it was stored. All `asked` lists are
// followed at once. The client demands nothing but the quorums. A `sync` sends only what the sender had when its fence
// went up, and an `acquire` only what one source had at its start.
import { protocolOf } from './protocol.mjs';
import { memo, Queue, subsetsOf, Table } from './tables.mjs';

/** A request is the nodes that have answered, and the pairs of `asked` and final answers that can still succeed. */
function requestsOf(rules, nodes) {
  const pairs = subsetsOf(nodes).flatMap((asked) =>
    subsetsOf(asked)
      .filter((one) => one.length > 0)
      .map((answers) => ({ asked, answers })),
  );
  const [table, cache] = [new Table(), new Map()];
  const idOf = (answered, open, epoch) =>
    table.idOf({
      epoch,
      answered,
      open,
      isDone: open.some((at) => pairs[at].answers.length === answered.length),
    });
  idOf([], [...pairs.keys()]);
  const answer = (id, self, rowId, row, hasEpoch) =>
    memo(
      memo(cache, `${self} ${hasEpoch}`, () => new Map()),
      rowId * 1e4 + id,
      () => {
        const { answered, open, epoch = row.epoch } = table.values[id];
        const node = rules.nodeOf(self);
        if (answered.includes(node) || epoch !== row.epoch) return -1;
        const left = open.filter(
          (at) =>
            pairs[at].answers.includes(node) &&
            pairs[at].answers.length >= rules.quorumOf(self, row, pairs[at].asked),
        );
        return left.length === 0
          ? -1
          : idOf(
              [...answered, node].sort((a, b) => a.localeCompare(b)),
              left,
              hasEpoch ? epoch : undefined,
            );
      },
    );
  return {
    answer,
    hasAnswered: (id, node) => table.values[id].answered.includes(node),
    isDone: (id) => table.values[id].isDone,
  };
}

/** Returns the steps to a fault as `trace`, or else the highest epoch as `top`. `broken` is set if a rule is taken out. */
export function explore(rules, scenario, broken) {
  const protocol = protocolOf(rules, scenario, broken);
  const nodes = [
    ...new Set([...scenario.disks.toLowerCase(), ...Object.values(scenario.renames ?? {})]),
  ];
  const requests = requestsOf(rules, nodes);
  const edges = [];
  // `data` has a bit for each disk with the record. `late` is a disk that has stored it and has yet to answer, plus 1.
  const keyOf = (state, data, isRead, request, late) =>
    state * 2 ** 24 + (data | (isRead << 7) | (late << 8) | (request << 11));
  let top = 0;

  function step(key, visit) {
    const [state, rest] = [Math.floor(key / 2 ** 24), key % 2 ** 24];
    const [data, isRead, late, request] = [
      rest & 127,
      (rest >> 7) & 1,
      (rest >> 8) & 7,
      rest >> 11,
    ];
    if (edges[state] === undefined) {
      if (protocol.isForked(state)) return 'two groups for one epoch';
      edges[state] = protocol.edgesOf(state);
    }
    const { all } = protocol.states.values[state];
    for (const edge of edges[state]) {
      let next = edge.clears ? data & ~(1 << edge.at) : data;
      if (edge.into && data & (1 << edge.from)) next |= edge.into;
      // The one assumption about time: a write does not stay open from a copy's answer until another copy on that node has joined.
      if (
        edge.label === 'joins' &&
        !isRead &&
        broken !== 'slow write' &&
        !(next & (1 << edge.at))
      ) {
        const hasAnswered = requests.hasAnswered(request, rules.nodeOf(all[edge.at].self));
        // `answer` needs no such assumption. It only keeps `acquire` waiting, and puts the epoch into its receipt.
        if (late === edge.at + 1 || (hasAnswered && !scenario.hasReceipts)) continue;
      }
      visit(keyOf(edge.to, next, isRead, request, late), edge.at, edge.label);
    }
    for (let at = 0; at < all.length; at += 1) {
      const { self, now } = all[at];
      if (self === undefined) continue;
      const row = protocol.row(now);
      if (row.epoch > top) top = row.epoch;
      const isLate = late === at + 1;
      if (row.copy !== 'whole' && !isLate) continue;
      // A read that meets the record is right.
      if (isRead && data & (1 << at)) continue;
      if (scenario.answersLate && !isRead && late === 0)
        visit(keyOf(state, data | (1 << at), 0, request, at + 1), at, 'stores the record');
      const next = requests.answer(request, self, now, row, scenario.hasReceipts && !isRead);
      if (next < 0) continue;
      if (isRead && requests.isDone(next)) return `${self} completes a read without the record`;
      const stored = isRead || isLate ? data : data | (1 << at);
      if (!isRead && requests.isDone(next))
        visit(keyOf(state, stored, 1, 0, 0), at, 'answers the write, which is confirmed');
      else
        visit(
          keyOf(state, stored, isRead, next, isLate ? 0 : late),
          at,
          isRead ? 'answers the read' : 'answers the write',
        );
    }
  }

  const queue = new Queue();
  queue.add(0, -1);
  // An inherited record may be on any one disk.
  if (scenario.epoch === 0)
    for (const [at, disk] of protocol.disks.entries())
      if (protocol.isReplica(disk)) queue.add(keyOf(0, 1 << at, 1, 0, 0), -1);
  let at = 0;
  const visit = (key) => queue.add(key, at);
  for (; at < queue.size; at += 1) {
    const fault = step(queue.keys[at], visit);
    // A broken rule can make a scenario endless.
    if (broken !== undefined && edges.length > 150_000) break;
    if (fault === undefined) continue;
    const trace = [fault];
    for (let child = at; queue.parents[child] >= 0; child = queue.parents[child]) {
      let line;
      step(queue.keys[queue.parents[child]], (key, disk, label) => {
        if (key === queue.keys[child]) line ??= `${protocol.disks[disk]} ${label}`;
      });
      trace.unshift(line);
    }
    return { states: queue.size, trace };
  }
  return { states: queue.size, protocolStates: edges.length, top };
}
