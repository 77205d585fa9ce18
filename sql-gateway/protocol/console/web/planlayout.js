// The layout of a tree of boxes of different sizes, with the root at the top and subtrees as close together as they fit.

const spacing = 26; // between neighbours

// layout sets x, the centre, and y, the top, of each box. A box has a width, a height, inputs, the gap between it and its parent,
// and the width of the label in that gap. It returns the size of the tree. If that is wider than room, the two inputs of joins
// may change places.
export function layout(root, margin, room) {
  const straight = place(root, margin);
  if (straight.width <= room) return straight;
  const swapped = zigzag(root, true);
  const folded = place(root, margin);
  if (folded.width < straight.width) return folded;
  for (const box of swapped) box.inputs.reverse();
  return place(root, margin);
}

const boxesIn = (box) => box.inputs.reduce((n, input) => n + boxesIn(input), 1);

// zigzag puts the larger input of successive joins alternately on the left and on the right, so that a chain of joins goes down
// instead of sideways. It returns the boxes whose inputs it has swapped.
function zigzag(box, left) {
  if (!box.swappable) return box.inputs.flatMap((input) => zigzag(input, left));
  const [a, b] = box.inputs.map(boxesIn);
  const swap = left ? a < b : a > b;
  if (swap) box.inputs.reverse();
  return [...(swap ? [box] : []), ...box.inputs.flatMap((input) => zigzag(input, !left))];
}

function place(root, margin) {
  const areas = arrange(root, margin);
  const left = Math.min(...areas.map((a) => a.left));
  const right = Math.max(...areas.map((a) => a.right));
  const locate = (box, from) => {
    box.x = Math.round(from + box.offset);
    for (const input of box.inputs) locate(input, box.x);
  };
  root.offset = margin - left;
  locate(root, 0);
  return { width: right - left + 2 * margin, height: Math.max(...areas.map((a) => a.bottom)) + margin };
}

// arrange sets y, and the offsets of the inputs from their parent. It returns the areas that the subtree covers, relative to the
// centre of its root.
function arrange(box, top) {
  box.y = top + box.gap;
  const bottom = box.y + box.height;
  const gap = Math.max(0, ...box.inputs.map((input) => input.gap));
  const below = [];
  let offset = 0;
  for (const input of box.inputs) {
    input.gap = gap;
    const areas = arrange(input, bottom);
    for (const a of areas) {
      for (const b of below) if (a.top < b.bottom && b.top < a.bottom) offset = Math.max(offset, b.right + spacing - a.left);
    }
    input.offset = offset;
    below.push(...moved(areas, offset));
  }
  for (const input of box.inputs) input.offset -= offset / 2;
  const half = Math.max(box.width, box.labelWidth) / 2;
  const own = { left: -half, right: half, top, bottom: bottom + (box.inputs.length ? 0 : 22) };
  const edges = { left: -offset / 2, right: offset / 2, top: bottom, bottom: bottom + gap };
  return [own, edges, ...moved(below, -offset / 2)];
}

const moved = (areas, by) => areas.map((a) => ({ ...a, left: a.left + by, right: a.right + by }));
