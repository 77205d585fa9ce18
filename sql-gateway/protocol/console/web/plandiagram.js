// A plan as a diagram: operators as boxes that are coloured by their time, rows on the edges, and areas for what ran in the stores.
import { el, svg, count, compact, duration, several } from "./dom.js";
import { layout } from "./planlayout.js";

const margin = 12;
const smallestZoom = 0.75; // a wider diagram scrolls

// diagram draws the tree below an operator. pick(op, button) is called for a click on an operator.
export function diagram(op, pick) {
  const most = Math.max(...flatten(op, (o) => o.inputs).map((o) => o.share));
  const root = box(op, null, { pick, most });
  const boxes = flatten(root, (b) => b.inputs);
  const lines = svg("svg", { "aria-hidden": "true" });
  const sheet = el("div.sheet", lines, boxes.map((b) => [b.label, b.card]));
  const frame = el("div.diagram", sheet);
  let size = null;
  new ResizeObserver(() => {
    if (!frame.clientWidth) return;
    size ||= draw(root, boxes, sheet, lines, frame.clientWidth); // sizes are known only once the boxes are on the page
    requestAnimationFrame(() => {
      const zoom = Math.max(smallestZoom, Math.min(1, frame.clientWidth / size.width));
      sheet.style.zoom = zoom;
      frame.scrollLeft = root.x * zoom - frame.clientWidth / 2;
    });
  }).observe(frame);
  return frame;
}

const flatten = (node, inputs) => [node, ...inputs(node).flatMap((input) => flatten(input, inputs))];

// box builds the elements of an operator. A reader has no box: it is the edge on which rows leave the stores.
function box(op, parent, context) {
  const reader = parent && /^(Table|Index)Reader$/.test(op.kind) && op.inputs.length === 1 ? op : null;
  const shown = reader ? op.inputs[0] : op;
  const b = { op: shown, parent, rows: Number.isNaN(op.rows) ? op.estimated : op.rows };
  b.sent = Boolean(parent) && (Boolean(reader) || parent.op.inStore !== op.inStore);
  b.card = button("button.operator", shown, context,
    el("span.name", el("strong", shown.title), shown.execution && el("span.time", shown.own < 0.001 ? "≈ 0" : duration(shown.own))),
    shown.summary.length > 0 && el("span.says", shown.summary.map((text) => el("span", text))));
  b.label = parent && edgeLabel(op, reader, parent, context);
  b.inputs = shown.inputs.map((input) => box(input, b, context));
  b.swappable = /Join$/.test(shown.kind) && b.inputs.length === 2; // their labels say which is which
  b.gap = !parent ? 0 : parent.op.inputs.length > 1 ? (b.sent ? 54 : 44) : b.sent ? 44 : 24;
  return b;
}

function button(spec, op, { pick, most }, ...content) {
  const node = el(spec, { type: "button", "data-id": op.id, "aria-pressed": "false", click: () => pick(op, node) }, content);
  node.style.setProperty("--heat", `${most && Math.round((100 * op.share) / most)}%`);
  node.classList.toggle("in-store", op.inStore);
  return node;
}

function edgeLabel(op, reader, parent, context) {
  const short = (n) => (n < 1e6 ? count(Math.round(n)) : compact(n));
  const measured = !Number.isNaN(op.rows);
  const one = Math.round(measured ? op.rows : op.estimated) === 1;
  const misjudged = measured && Math.abs(Math.log10(Math.max(op.rows, 1) / Math.max(op.estimated, 1))) >= 1;
  const role = parent.op.inStore && !op.inStore ? "broadcast" : /Join$/.test(parent.op.kind) || /part/.test(op.role) ? op.role : "";
  const content = [
    el("span", el("strong", measured ? short(op.rows) : `~${short(op.estimated)}`), one ? " row" : " rows"),
    role && el("span.role", role),
    misjudged && el("span.bad", `est. ${short(op.estimated)}`),
    reader?.share >= 0.05 && el("span.time", duration(reader.own)),
  ];
  const title = { title: measured ? several(op.rows, "row") : "estimated rows" };
  return reader ? button("button.flow", reader, context, title, content) : el("span.flow", title, content);
}

function draw(root, boxes, sheet, lines, room) {
  for (const b of boxes) {
    Object.assign(b, { width: b.card.offsetWidth, height: b.card.offsetHeight, labelWidth: b.label?.offsetWidth ?? 0 });
  }
  const size = layout(root, margin, room);
  const move = (node, x, y) => Object.assign(node.style, { left: `${Math.round(x)}px`, top: `${Math.round(y)}px` });
  for (const b of boxes) {
    move(b.card, b.x - b.width / 2, b.y);
    if (b.label) move(b.label, b.x - b.labelWidth / 2, b.y - (b.sent ? 32 : b.gap > 24 ? 23 : 20));
  }
  Object.assign(sheet.style, { width: `${size.width}px`, height: `${size.height}px`, visibility: "visible" });
  const edges = boxes.slice(1);
  lines.append(
    ...edges.filter((b) => b.op.inStore && !b.sent).map((b) => svg("path", { class: "bridge", d: route(b) })),
    ...boxes.filter((b) => b.op.inStore).flatMap(storeArea),
    ...edges.map((b) => svg("path", { class: b.sent ? "edge sent" : "edge", d: route(b), "stroke-width": thickness(b.rows) })),
  );
  return size;
}

const thickness = (rows) => Math.min(7, 1 + 0.75 * Math.log10(Math.max(rows || 0, 1))).toFixed(1);

// route is the edge from a box up to its parent. Edges of several inputs enter the parent side by side.
function route(b) {
  const { parent } = b;
  const n = parent.inputs.length;
  const x = parent.x + (parent.inputs.indexOf(b) - (n - 1) / 2) * Math.min(28, parent.width / n);
  const top = parent.y + parent.height;
  const level = top + 13;
  const turn = Math.sign(x - b.x) * Math.min(8, Math.abs(x - b.x) / 2);
  return `M${b.x} ${b.y}V${level + 8}Q${b.x} ${level} ${b.x + turn} ${level}H${x - turn}Q${x} ${level} ${x} ${level - 8}V${top}`;
}

// storeArea is the background of a box in the stores. It reaches down to an only input there, and has a caption at its lower end.
function storeArea(b) {
  const pad = 7;
  const inputs = b.inputs.filter((input) => input.op.inStore && !input.sent);
  const only = b.inputs.length === 1 && inputs[0];
  const area = (width, height) =>
    svg("rect", { class: "stores", rx: 12, x: b.x - width / 2 - pad, y: b.y - pad, width: width + 2 * pad, height: height + 2 * pad });
  if (only) return [area(b.width, b.height), area(Math.min(b.width, only.width), only.y + only.height - b.y)];
  if (b.inputs.length) return [area(b.width, b.height)];
  return [area(b.width, b.height + 11), svg("text", { x: b.x, y: b.y + b.height + 13 }, "in the stores")];
}
