// A result as a chart, with a choice of its kind and axes.
import { chart } from "./chart.js";
import { el, count, compact } from "./dom.js";
import { compare, isNumeric, position } from "./values.js";

const rowsMax = { Bars: 60, Lines: 10000, Points: 10000 };
const seriesMax = 6; // there are as many colours

export const canChart = (r) => r.rows.length > 1 && r.columns.some(isNumeric);

// resultChart begins with all numbers over the first column that has texts or times.
export function resultChart(r) {
  const numbers = [...r.columns.keys()].filter((i) => isNumeric(r.columns[i]));
  const other = r.columns.findIndex((c) => !isNumeric(c));
  const first = other >= 0 ? other : numbers.length > 1 ? numbers[0] : -1;
  const ordered = first >= 0 && (position(r.columns[first]) || r.rows.every((row) => /^\d{4}-\d\d/.test(row[first])));
  const select = (label, options, chosen) => el("select", { "aria-label": label, change: draw },
    options.map(([value, text]) => el("option", { value, selected: value === chosen }, text)));
  const kind = select("Kind of chart", Object.keys(rowsMax).map((k) => [k, k]), ordered ? "Lines" : "Bars");
  const x = select("X axis", [[-1, "row number"], ...r.columns.map((c, i) => [i, c.name])], first);
  const initial = numbers.filter((i) => i !== first).slice(0, seriesMax);
  const ys = numbers.map((i) => el("input", { type: "checkbox", value: i, checked: initial.includes(i), change: draw }));
  const out = el("div");

  function draw() {
    const chosen = ys.filter((y) => y.checked).map((y) => Number(y.value));
    for (const y of ys) y.disabled = !y.checked && chosen.length >= seriesMax;
    out.replaceChildren(chosen.length ? drawn(r, kind.value, Number(x.value), chosen) : el("div.empty", "Choose a column for Y."));
  }
  draw();
  const labelled = ys.map((y) => el("label", y, r.columns[y.value].name));
  return el("div", el("div.bar.axes", kind, el("label", el("span.soft", "X"), x), el("span.soft", "Y"), labelled), out);
}

function drawn(r, kind, x, ys) {
  const at = kind !== "Bars" && x >= 0 && position(r.columns[x]);
  let rows = r.rows;
  if (at) rows = rows.filter((row) => row[x] != null && Number.isFinite(at(row[x]))).sort((a, b) => at(a[x]) - at(b[x]));
  else if (kind === "Lines" && x >= 0) rows = rows.toSorted((a, b) => compare(a[x], b[x]));
  rows = rows.slice(0, rowsMax[kind]);
  if (!rows.length) return el("div.empty", "No row has a value for X.");
  const series = ys.map((i) => ({ name: r.columns[i].name, values: rows.map((row) => (row[i] == null ? null : Number(row[i]))) }));
  const labels = rows.map((row, i) => (x < 0 ? i + 1 : (row[x] ?? "NULL")));
  const places = at ? rows.map((row) => at(row[x])) : null;
  const axis = at && (isNumeric(r.columns[x]) ? numberAxis(places) : timeAxis(places));
  const omitted = rows.length < r.rows.length && el("p.soft", `${count(rows.length)} of ${count(r.rows.length)} rows are drawn.`);
  return el("div", chart({ labels, series, places, axis, height: 300, kind: kind.toLowerCase() }), omitted);
}

function numberAxis(places) {
  const span = places.at(-1) - places[0];
  return (v) => (span > 1e5 && span > Math.abs(v) / 10 ? compact(v) : String(Number(v.toFixed(span > 50 ? 0 : span > 0.5 ? 2 : 6))));
}

// timeAxis shows dates for a range of more than a week, and otherwise times too.
function timeAxis(places) {
  const [from, to] = places.at(-1) - places[0] > 7 * 86400e3 ? [0, 10] : [5, 19];
  return (v) => new Date(v).toISOString().slice(from, to).replace("T", " ");
}
