// Puts one server together: tells Folkmoot what is on the disk, and how to move a partition.
import { createServer } from 'node:http';
import { handlerOf } from './http.mjs';
import { fetchMissing, sendMissing } from './replication.mjs';

export async function startLog(registry, port, store) {
  const partitions = registry.partitions('log', { count: 64, copies: 2 });
  const { stored, storedCount } = await store.list();

  await partitions.own({
    stored,
    storedCount,
    // A disk that has been used proves that the cluster is not new, even if it has handed all its files over.
    startEmpty: storedCount === undefined ? 'if-new' : 'never',
    async acquire(partition, { from, signal }) {
      await store.markUsed(partitions.count);
      const file = store.fileOf(partition);
      for (const holder of from) await fetchMissing(file, holder, signal);
      // This comes last, because after a restart an empty file would count as a copy.
      await file.create();
    },
    async sync(partition, { to, signal }) {
      const file = store.fileOf(partition);
      await Promise.all(to.map((holder) => sendMissing(file, holder, signal)));
    },
    release: (partition) => store.fileOf(partition).remove(),
  });

  const server = createServer(handlerOf({ registry, partitions, store }));
  await registry.serve('log', server.listen(port));
  return partitions;
}
