import { view } from "./api.js";
import { el, bytes, count, grid, several } from "./dom.js";
import { heat } from "./heat.js";

// regions draws them in the order of their keys, as wide as they are large, coloured by who leads them, and lists them with the tables inside.
export function regions() {
  const key = el("div.bar");
  const map = el("div.map");
  const out = el("div");
  const found = el("span.soft");
  const filter = el("input", { type: "search", placeholder: "Find a table or store", "aria-label": "Find a table or store", input: () => draw() });
  const dropped = el("input", { type: "checkbox", change: () => draw() });
  const droppedCount = el("span");
  const droppedChoice = el("label.soft", { hidden: true }, dropped, droppedCount);
  const traffic = heat();
  let all = null;
  let sizes = new Map(); // by table
  let load = new Map(); // bytes a second by store, of the regions that it leads

  const leaders = () => [...new Set(all.map((r) => r.leader))].sort((a, b) => a - b);

  function drawKey() {
    const about = (id) => `${several(all.filter((r) => r.leader === id).length, "region")} · ${bytes(load.get(id) || 0)}/s`;
    key.replaceChildren(el("span.soft", "Led by"), ...leaders().map((id, i) => el("span", el(`span.key.hue${i % 8}`), id ? `store ${id} ` : "nobody ", el("span.soft", about(id)))));
  }

  function draw() {
    drawKey();
    const wanted = filter.value.trim().toLowerCase();
    const leftOver = all.filter(isLeftOver).length;
    droppedChoice.hidden = !leftOver;
    droppedCount.textContent = ` show ${count(leftOver)} of dropped tables`;
    const listed = all.filter((r) => dropped.checked || !isLeftOver(r));
    const shown = listed.filter((r) => !wanted || `store ${r.leader}` === wanted || r.tables.some((t) => t.toLowerCase().includes(wanted)));
    const hue = (r) => `hue${leaders().indexOf(r.leader) % 8}`;
    found.textContent = shown.length < all.length ? `${count(shown.length)} of ${several(all.length, "region")}` : several(all.length, "region");
    map.replaceChildren(...shown.slice(0, drawnMax).map((r) => el(`span.${hue(r)}.w${grade(r.size)}`, { title: `Region ${r.id} · ${bytes(r.size)} · ${inside(r)}`, "data-size": grade(r.size) })));
    out.replaceChildren(
      grid(shown.slice(0, drawnMax), [
        { name: "Region", get: (r) => r.id, num: true },
        { name: "Tables", get: inside, clip: true },
        { name: "Leader", get: (r) => r.leader, show: (r) => [el(`span.key.${hue(r)}`), `store ${r.leader}`] },
        { name: "Size", get: (r) => r.size, num: true, show: (r) => bytes(r.size) },
        { name: "Keys", get: (r) => r.keys, num: true, show: (r) => count(r.keys) },
      ], (r) => details(r, sizes)),
    );
    if (shown.length > drawnMax) out.append(el("p.soft", `The first ${count(drawnMax)} are shown: a filter finds others.`));
  }
  return {
    nodes: [el("h1", "Regions"), traffic.node, el("section.card", el("div.bar.title", el("h2", "Regions by key"), found, el("span.push"), droppedChoice, filter), map, key), el("section.card", out)],
    // refresh reads the list once, and the traffic again and again.
    async refresh() {
      const first = !all;
      if (first) {
        const [regions, tables] = await Promise.all([view("regions"), view("tables")]);
        all = together(regions);
        sizes = new Map(tables.map((t) => [`${t.TABLE_SCHEMA}.${t.TABLE_NAME}`, t.SIZE]));
      }
      const { rows } = await traffic.refresh();
      const leader = new Map(all.map((r) => [r.id, r.leader]));
      load = new Map();
      for (const r of rows) load.set(leader.get(r.region), (load.get(leader.get(r.region)) || 0) + (r.read.at(-1) || 0) + (r.written.at(-1) || 0));
      if (first) draw();
      else drawKey();
    },
  };
}

// drawnMax is how many regions are drawn at once.
const drawnMax = 1000;

// together makes one region of the rows that name it: there is one for each table and index inside.
function together(rows) {
  const found = new Map();
  for (const r of rows) {
    if (!found.has(r.REGION_ID)) {
      found.set(r.REGION_ID, { id: Number(r.REGION_ID), leader: Number(r.LEADER_STORE_ID), size: Number(r.APPROXIMATE_SIZE) * 2 ** 20, keys: Number(r.APPROXIMATE_KEYS), from: r.START_KEY, to: r.END_KEY, tables: [] });
    }
    if (r.TABLE_NAME) found.get(r.REGION_ID).tables.push(`${r.DB_NAME}.${r.TABLE_NAME}${r.INDEX_NAME ? ` (${r.INDEX_NAME})` : ""}`);
  }
  return [...found.values()].sort((a, b) => (a.from < b.from ? -1 : 1));
}

// isLeftOver reports whether a region lies among the keys of tables, which begin with "t", but has no table any more.
const isLeftOver = (r) => !r.tables.length && r.from.startsWith("74") && r.to.startsWith("74");

const inside = (r) => (r.tables.length > 1 ? `${r.tables[0]} and ${count(r.tables.length - 1)} more` : r.tables[0] || "no table");

// details has the bounds, and the tables inside with the size that all of each has.
const details = (r, sizes) => [
  el("p.soft", `from ${bound(r.from) || "the first key"} to ${bound(r.to) || "the last key"}`),
  r.tables.length > 0 && grid(r.tables, [{ name: "Table", get: (t) => t }, { name: "Size of the whole table", get: (t) => Number(sizes.get(t) || 0), num: true, show: (t) => (sizes.has(t) ? bytes(sizes.get(t)) : "") }]),
];

// bound reads a region's bound, bytes in groups of eight with a mark behind each, as far as it is a key of a table.
function bound(hex) {
  const all = hex.match(/../g) || [];
  const raw = [];
  for (let i = 0; i + 9 <= all.length; i += 9) raw.push(...all.slice(i, i + 8 - (255 - parseInt(all[i + 8], 16))));
  const number = (at) => BigInt(`0x${raw.slice(at, at + 8).join("")}`) - (1n << 63n);
  if (raw[0] !== "74" || raw.length < 9) return hex;
  const table = `table ${number(1)}`;
  if (raw.length === 19 && raw[10] === "72") return `${table}, row ${number(11)}`;
  return raw.length === 9 ? table : `${table}, ${raw.slice(9).join("")}`;
}

const grade = (size) => [2, 24, 72].filter((mib) => size >= mib * 2 ** 20).length;
