import { get, objects } from "./api.js";
import { el, grid, count, bytes } from "./dom.js";

// columnar lists the tables and indexes that have columnar replicas. A row unfolds to one row per store.
export function columnar() {
  const out = el("div");
  async function refresh() {
    const result = await get("columnar");
    const warnings = (result.warnings || []).map((w) => el("div.warning", w.message));
    const tables = grid(byTable(objects(result)), [{ name: "Table", get: (t) => t.name, clip: true }, ...figures], perStore);
    out.replaceChildren(...warnings, tables);
  }
  const about = "Coverage is the share of regions whose leader has their columns. Deltas are changes that are not merged yet.";
  const again = el("button.act.small", { type: "button", click: refresh }, "Refresh");
  const bar = el("div.bar", el("span.soft", about), el("span.push"), again);
  return { nodes: [el("h1", "Columnar replicas"), el("section.card", bar, el("br"), out)], refresh };
}

// byTable groups the rows of the stores by table and index.
function byTable(rows) {
  const tables = new Map();
  for (const r of rows) {
    const key = JSON.stringify([r.TABLE_SCHEMA, r.TABLE_NAME, r.INDEX_NAME]);
    const name = `${r.TABLE_SCHEMA}.${r.TABLE_NAME}${r.INDEX_NAME ? ` (${r.INDEX_NAME})` : ""}`;
    if (!tables.has(key)) tables.set(key, { name, stores: [] });
    tables.get(key).stores.push(r);
  }
  return [...tables.values()];
}

const perStore = (table) =>
  grid(table.stores.map((r) => ({ id: Number(r.STORE_ID), stores: [r] })), [{ name: "Store", get: (s) => s.id }, ...figures]);

const sum = (group, column) => group.stores.reduce((total, r) => total + Number(r[column]), 0);

const total = (name, column, format) => ({ name, num: true, get: (g) => sum(g, column), show: (g) => format(sum(g, column)) });

function share(name, part, all) {
  const get = (g) => sum(g, part) / (sum(g, all) || 1);
  const show = (g) => (sum(g, all) ? `${Math.floor((100 * sum(g, part)) / sum(g, all))} % of ${count(sum(g, all))}` : "");
  return { name, num: true, get, show };
}

const figures = [
  share("Coverage", "COVERED_LEADER_COUNT", "LEADER_COUNT"),
  share("With followers", "COVERED_REGION_COUNT", "REGION_COUNT"),
  { name: "Columns", num: true, get: (g) => Math.max(...g.stores.map((r) => Number(r.COLUMN_COUNT))) },
  total("Rows", "SEGMENT_ROWS", count),
  total("Size", "SEGMENT_BYTES", bytes),
  total("Delta rows", "DELTA_ROWS", count),
  total("Delta size", "DELTA_BYTES", bytes),
];
