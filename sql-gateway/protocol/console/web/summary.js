// A summary of each column of a result: NULLs, distinct values, range, and a histogram or the most frequent values.
import { el, svg, count, several } from "./dom.js";
import { isNumeric, typeName, position } from "./values.js";

const bins = 20;
const frequentMax = 3;

export function summary(r) {
  const titles = ["Column", "Type", "NULL", "Distinct", "Smallest", "Largest", "Distribution"];
  const head = titles.map((t) => el(/NULL|Distinct/.test(t) ? "th.num" : "th", { scope: "col" }, t));
  const table = el("table.summary", el("thead", el("tr", head)), el("tbody", r.columns.map((c, i) => line(c, r.rows.map((row) => row[i])))));
  const partial = `These figures describe the first ${several(r.rows.length, "row")}, not the whole result.`;
  return el("div", r.truncated && el("p.warning", partial), el("div.scroll", table));
}

function line(column, all) {
  const values = all.filter((v) => v != null);
  const counts = new Map();
  for (const v of values) counts.set(v, (counts.get(v) || 0) + 1);
  const at = position(column);
  const sorted = [...counts.keys()].sort(at ? (a, b) => at(a) - at(b) || order(a, b, column) : (a, b) => a.localeCompare(b));
  const nulls = all.length - values.length;
  const bound = (v) => el("td.clip", { title: v?.slice(0, 300) }, v?.slice(0, 100));
  const points = at && counts.size > frequentMax ? values.map(at).filter(Number.isFinite) : [];
  return el("tr",
    el("td.clip", el("strong", column.name)),
    el("td.soft", typeName(column)),
    el(nulls ? "td.num" : "td.num.soft", count(nulls), nulls > 0 && ` (${percent(nulls, all.length)})`),
    el("td.num", count(counts.size)),
    bound(sorted[0]),
    bound(sorted.at(-1)),
    el("td", points.length ? histogram(points, column) : frequent(counts, values.length)));
}

// order compares values that differ only beyond the precision of a double. They have the same number of digits.
const order = (a, b, column) => (a < b ? -1 : 1) * (isNumeric(column) && a[0] === "-" ? -1 : 1);

const percent = (n, all) => `${n < all / 100 ? "<1" : Math.floor((100 * n) / all)} %`;

function histogram(points, column) {
  const [low, high] = [Math.min(...points), Math.max(...points)];
  const whole = points.every(Number.isInteger); // each bar then covers equally many integers
  const step = whole ? Math.ceil((high - low + 1) / bins) : (high - low) / bins || 1;
  const n = whole ? Math.min(bins, Math.floor((high - low) / step) + 1) : bins;
  const heights = new Array(n).fill(0);
  for (const p of points) heights[Math.min(n - 1, Math.floor((p - low) / step))]++;
  const top = Math.max(...heights);
  const show = (v) => (isNumeric(column) ? Number(v.toPrecision(12)) : new Date(v).toISOString().slice(0, 19).replace("T", " "));
  const bars = heights.map((h, i) => {
    const height = h && Math.max(1, (28 * h) / top);
    const title = svg("title", {}, `from ${show(low + i * step)}: ${several(h, "row")}`);
    return svg("rect", { x: i * 10, width: 9, y: 28 - height, height }, title);
  });
  const shape = { class: "histogram", role: "img", viewBox: `0 0 ${n * 10} 28`, preserveAspectRatio: "none" };
  return svg("svg", { ...shape, "aria-label": `Histogram of ${column.name}: ${heights.join(", ")}` }, ...bars);
}

function frequent(counts, all) {
  if (counts.size === all && all > frequentMax) return el("span.soft", "all different");
  return [...counts].sort((a, b) => b[1] - a[1]).slice(0, frequentMax).map(([value, n]) => {
    const node = el("div.frequent", el("span", value.slice(0, 100) || "(empty)"), el("span.soft", count(n)));
    node.style.setProperty("--share", `${(100 * n) / all}%`);
    return node;
  });
}
