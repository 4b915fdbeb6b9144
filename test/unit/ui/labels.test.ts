import { expect, it } from 'vitest';
import { labelsFor } from '../../../ui/labels.ts';

const size = 0.05;
const node = (name: string, x: number, y: number) => ({ name, x, y, rttMs: 1 });

it('the map of nodes names nodes that are close together once, on the side where there is room', () => {
  const east = [node('e1', 0.97, 0.01), node('e2', 0.98, 0), node('e3', 1, 0.02)];
  const labels = labelsFor([node('near', 0.2, -0.3), ...east], [], size);
  expect(labels).toMatchObject([
    { text: 'near', y: -0.3, isLeft: false },
    { text: 'e1 +2', y: 0.01, isLeft: true },
  ]);
  expect(labels[0]?.x).toBeGreaterThan(0.2);
  expect(labels[1]?.x).toBeLessThan(0.97);
});

it('the map of nodes writes no name over another one, the centre or the text of a ring', () => {
  const circle = Array.from({ length: 1_000 }, (_, index) =>
    node(`node-${index}`, Math.cos(index) * (index / 1_000), Math.sin(index) * (index / 1_000)),
  );
  const rings = [{ radius: 0.5, text: '10 ms' }];
  const boxes = labelsFor(circle, rings, size).map(({ text, x, y, isLeft }) => {
    const width = text.length * 0.6 * size;
    return { left: isLeft ? x - width : x, right: isLeft ? x : x + width, y };
  });
  const others = [
    ...boxes,
    { left: -size, right: size, y: 0 },
    { left: -0.07, right: 0.07, y: -0.52 },
  ];
  const covered = boxes.filter((box) =>
    others.some(
      (other) =>
        other !== box &&
        Math.abs(box.y - other.y) < size &&
        box.left < other.right &&
        other.left < box.right,
    ),
  );
  expect(covered).toEqual([]);
});
