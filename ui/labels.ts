/**
 * Places the labels on the map. Nodes that are close together share one label. A label that does not fit is omitted.
 */

import type { Placed, MapRing } from './lay-out.ts';

export interface Label {
  /** The name of the node that the label stands for. */
  readonly name: string;
  /** `web-1`, or `web-1 +9` for a group of ten. */
  readonly text: string;
  readonly x: number;
  readonly y: number;
  /** Whether the text extends to the left of `x`. Otherwise it extends to the right. */
  readonly isLeft: boolean;
}

/** A rectangle, in map units. */
interface Box {
  readonly left: number;
  readonly right: number;
  readonly top: number;
  readonly bottom: number;
}

interface Group extends Box {
  readonly name: string;
  readonly count: number;
}

/** A node joins a group if it is within this distance of the group, in map units. */
const nearness = 0.05;
/** Maximum width and height of a group. */
const groupSizeMax = 0.3;
/** Maximum length of a name. */
const nameMax = 20;
/** The width of a character, as a fraction of the font size. */
const characterWidth = 0.6;

/** `placed` must be sorted nearest first, because a group is named after its first node. `textSize` is in map units. */
export function labelsFor(
  placed: readonly Placed[],
  rings: readonly MapRing[],
  textSize: number,
): readonly Label[] {
  const groups = groupsOf(placed);
  const widthOf = (text: string): number => text.length * characterWidth * textSize;
  const centre = { left: -textSize, right: textSize, top: -textSize, bottom: textSize };
  const texts = rings.map(({ radius, text }) => ({
    left: -widthOf(text) / 2,
    right: widthOf(text) / 2,
    top: -radius - textSize,
    bottom: -radius,
  }));
  const taken: Box[] = [centre, ...texts];
  const labels: Label[] = [];
  for (const group of groups) {
    const { name, count, left, right, top, bottom } = group;
    const short = name.length > nameMax ? `${name.slice(0, nameMax - 1)}…` : name;
    const text = count === 1 ? short : `${short} +${count - 1}`;
    const y = (top + bottom) / 2;
    const gap = textSize * 0.7;
    const beside = { top: y - textSize / 2, bottom: y + textSize / 2 };
    const sides = [
      { isLeft: false, ...beside, left: right + gap, right: right + gap + widthOf(text) },
      { isLeft: true, ...beside, left: left - gap - widthOf(text), right: left - gap },
    ];
    const free = sides.find(
      (box) =>
        box.left > -1.1 &&
        box.right < 1.1 &&
        !taken.some((other) => doOverlap(box, other)) &&
        !groups.some((other) => other !== group && doOverlap(box, other)),
    );
    if (free === undefined) continue;
    taken.push(free);
    labels.push({ name, text, x: free.isLeft ? free.right : free.left, y, isLeft: free.isLeft });
  }
  return labels;
}

function groupsOf(placed: readonly Placed[]): readonly Group[] {
  const groups: Group[] = [];
  for (const { name, x, y } of placed) {
    const around = {
      left: x - nearness,
      right: x + nearness,
      top: y - nearness,
      bottom: y + nearness,
    };
    const at = groups.findIndex(
      (group) => doOverlap(group, around) && isSmall(joined(group, x, y)),
    );
    const group = groups[at];
    if (group === undefined) groups.push({ name, count: 1, left: x, right: x, top: y, bottom: y });
    else groups[at] = { name: group.name, count: group.count + 1, ...joined(group, x, y) };
  }
  return groups;
}

function joined({ left, right, top, bottom }: Box, x: number, y: number): Box {
  return {
    left: Math.min(left, x),
    right: Math.max(right, x),
    top: Math.min(top, y),
    bottom: Math.max(bottom, y),
  };
}

function isSmall({ left, right, top, bottom }: Box): boolean {
  return right - left <= groupSizeMax && bottom - top <= groupSizeMax;
}

function doOverlap(a: Box, b: Box): boolean {
  return a.left <= b.right && b.left <= a.right && a.top <= b.bottom && b.top <= a.bottom;
}
