// A result as a chart, with a choice of its kind and axes.
import { chart } from "./chart.js";
import { el, count, compact } from "./dom.js";
import { compare, isNumeric, position } from "./values.js";

const pointsMax = { Bars: 60, Lines: 10000, Points: 10000 };
const seriesMax = 6; // there are as many colours

export const canChart = (r) => r.rows.length > 1 && r.columns.some(isNumeric);

const isTime = (r, i) => !isNumeric(r.columns[i]) && (position(r.columns[i]) || r.rows.every((row) => /^\d{4}-\d\d/.test(row[i])));
const distinct = (r, ...columns) => new Set(r.rows.map((row) => JSON.stringify(columns.map((i) => row[i])))).size;

// initialAxes returns the columns for X and for the series, or -1. If a result is grouped by its first two columns, X is the one with
// times, else with numbers, else with more values. Otherwise X is the first column with texts or times.
function initialAxes(r, numbers) {
  const n = r.rows.length;
  if (numbers.at(-1) > 1 && distinct(r, 0, 1) === n && distinct(r, 0) < n && distinct(r, 1) < n) {
    const rank = (i) => (isTime(r, i) ? 2 : Number(isNumeric(r.columns[i])));
    return [0, 1].sort((a, b) => rank(b) - rank(a) || distinct(r, b) - distinct(r, a));
  }
  const other = r.columns.findIndex((c) => !isNumeric(c));
  return [other >= 0 ? other : numbers.length > 1 ? numbers[0] : -1, -1];
}

// resultChart begins with all numbers, or with the first one if there is a series for each category.
export function resultChart(r) {
  const numbers = [...r.columns.keys()].filter((i) => isNumeric(r.columns[i]));
  const [first, category] = initialAxes(r, numbers);
  const ordered = first >= 0 && (isNumeric(r.columns[first]) || isTime(r, first));
  const select = (label, options, chosen) => el("select", { "aria-label": label, change: draw },
    options.map(([value, text]) => el("option", { value, selected: value === chosen }, text)));
  const kind = select("Kind of chart", Object.keys(pointsMax).map((k) => [k, k]), ordered ? "Lines" : "Bars");
  const x = select("X axis", [[-1, "row number"], ...r.columns.map((c, i) => [i, c.name])], first);
  const by = select("Series", [[-1, "none"], ...r.columns.map((c, i) => [i, c.name])], category);
  const initial = numbers.filter((i) => i !== first && i !== category).slice(0, category < 0 ? seriesMax : 1);
  const ys = numbers.map((i) => el("input", { type: "checkbox", value: i, checked: initial.includes(i), change: draw }));
  const out = el("div");

  function draw() {
    const chosen = ys.filter((y) => y.checked).map((y) => Number(y.value));
    for (const y of ys) y.disabled = !y.checked && chosen.length >= seriesMax;
    const axes = { x: Number(x.value), by: Number(by.value), ys: chosen };
    out.replaceChildren(chosen.length ? drawn(r, kind.value, axes) : el("div.empty", "Choose a column for Y."));
  }
  draw();
  const labelled = ys.map((y) => el("label", y, r.columns[y.value].name));
  const titled = (title, list) => el("label", el("span.soft", title), list);
  return el("div", el("div.bar.axes", kind, titled("X", x), titled("Series", by), el("span.soft", "Y"), labelled), out);
}

function drawn(r, kind, { x, by, ys }) {
  const at = kind !== "Bars" && x >= 0 && position(r.columns[x]);
  let rows = r.rows;
  if (at) rows = rows.filter((row) => row[x] != null && Number.isFinite(at(row[x]))).sort((a, b) => at(a[x]) - at(b[x]));
  else if (x >= 0 && by >= 0 && isNumeric(r.columns[x])) rows = rows.toSorted((a, b) => a[x] - b[x]);
  else if (x >= 0 && (kind === "Lines" || (by >= 0 && isTime(r, x)))) rows = rows.toSorted((a, b) => compare(a[x], b[x]));
  if (!rows.length) return el("div.empty", "No row has a value for X.");
  const categories = largestCategories(rows, by, ys);
  const points = pivot(rows, x, by, categories).slice(0, pointsMax[kind]);
  const series = categories.flatMap((category) => ys.map((i) => ({
    name: by < 0 ? r.columns[i].name : `${category ?? "NULL"}${ys.length > 1 ? ` ${r.columns[i].name}` : ""}`,
    values: points.map((p) => p.rows.get(category)?.[i]).map((v) => (v == null ? v : Number(v))),
  })));
  const labels = points.map((p) => p.x ?? "NULL");
  const places = at ? labels.map((v) => at(v)) : null;
  const axis = at && (isNumeric(r.columns[x]) ? numberAxis(places) : timeAxis(places));
  const [shown, all] = [points.reduce((sum, p) => sum + p.rows.size, 0), distinct({ rows }, by)];
  const reason = categories.length < all ? `, from the ${categories.length} largest of ${count(all)} categories` : "";
  const omitted = shown < r.rows.length && el("p.soft", `${count(shown)} of ${count(r.rows.length)} rows are drawn${reason}.`);
  return el("div", chart({ labels, series, places, axis, height: 300, kind: kind.toLowerCase() }), omitted);
}

// largestCategories returns the values of column by with the largest totals, as many as there are colours for, in sorted order.
// Without such a column, all rows have the category undefined.
function largestCategories(rows, by, ys) {
  const totals = new Map();
  for (const row of rows) totals.set(row[by], (totals.get(row[by]) ?? 0) + Math.abs(row[ys[0]]));
  return [...totals.keys()].sort((a, b) => totals.get(b) - totals.get(a)).slice(0, Math.floor(seriesMax / ys.length)).sort(compare);
}

// pivot returns the points of the X axis, each with its rows by category. Rows are never added up: one that repeats both X and
// category gets another point.
function pivot(rows, x, by, categories) {
  const points = [];
  const latest = new Map();
  rows.forEach((row, i) => {
    if (!categories.includes(row[by])) return;
    const value = x < 0 ? i + 1 : row[x];
    if (latest.get(value)?.rows.has(row[by]) ?? true) {
      points.push({ x: value, rows: new Map() });
      latest.set(value, points.at(-1));
    }
    latest.get(value).rows.set(row[by], row);
  });
  return points;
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
