/** A lazy heapsort. The first item costs one pass, and each further one a logarithm. */

/** Yields the items by descending score. Items with equal scores keep their order. */
export function* highestFirst<T>(items: readonly T[], scores: Float64Array): Generator<T> {
  const heap = items.map((_, index) => index);
  for (let at = (heap.length >> 1) - 1; at >= 0; at -= 1) siftDown(heap, scores, at);
  while (heap.length > 0) {
    yield items[heap[0] as number] as T;
    heap[0] = heap.at(-1) as number;
    heap.pop();
    if (heap.length > 1) siftDown(heap, scores, 0);
  }
}

function siftDown(heap: number[], scores: Float64Array, from: number): void {
  const moved = heap[from] as number;
  let at = from;
  for (let child = 2 * at + 1; child < heap.length; child = 2 * at + 1) {
    const hasSibling = child + 1 < heap.length;
    if (hasSibling && precedes(scores, heap[child + 1] as number, heap[child] as number))
      child += 1;
    if (precedes(scores, moved, heap[child] as number)) break;
    heap[at] = heap[child] as number;
    at = child;
  }
  heap[at] = moved;
}

function precedes(scores: Float64Array, a: number, b: number): boolean {
  return scores[a] === scores[b] ? a < b : (scores[a] as number) > (scores[b] as number);
}
