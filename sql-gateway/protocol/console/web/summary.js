// A summary of each column of a result: NULLs, distinct values, range, and a histogram or the most frequent values.
import { post } from "./api.js";
import { el, svg, count, several } from "./dom.js";
import { isNumeric, typeName, position } from "./values.js";

const bins = 20;
const frequentMax = 3;

// summary describes the rows of the page if these are all. Otherwise the gateway describes the whole result, with one more query.
// origin is as for downloads.
export function summary(r, origin) {
  const shown = () => table(r.columns, r.columns.map((c, i) => describe(c, r.rows.map((row) => row[i]))));
  if (!r.truncated) return shown();
  const request = new AbortController();
  const cancel = el("button.act.small", { type: "button", click: () => request.abort() }, "Cancel");
  const node = el("div", el("p.soft", { role: "status" }, "Summarizing all rows… ", cancel));
  post("summary", { sql: r.sql, ...origin, columns: r.columns }, request.signal).then(
    ({ columns }) => node.replaceChildren(el("p.soft", `All ${several(columns[0].rows, "row")}. The query has run again, read-only.`), table(r.columns, columns)),
    (err) => {
      const why = err.name === "AbortError" ? "cancelled" : err.message;
      node.replaceChildren(el("p.warning", `These figures describe the first ${several(r.rows.length, "row")}, not the whole result (${why}).`), shown());
    },
  );
  return node;
}

function table(columns, figures) {
  const titles = ["Column", "Type", "NULL", "Distinct", "Smallest", "Largest", "Distribution"];
  const head = titles.map((t) => el(/NULL|Distinct/.test(t) ? "th.num" : "th", { scope: "col" }, t));
  return el("div.scroll", el("table.summary", el("thead", el("tr", head)), el("tbody", columns.map((c, i) => line(c, figures[i])))));
}

// describe returns the figures of a column, in the form of /api/summary.
function describe(column, all) {
  const values = all.filter((v) => v != null);
  const counts = new Map();
  for (const v of values) counts.set(v, (counts.get(v) || 0) + 1);
  const at = position(column);
  const sorted = [...counts.keys()].sort(at ? (a, b) => at(a) - at(b) || order(a, b, column) : (a, b) => a.localeCompare(b));
  const points = at && counts.size > frequentMax ? values.map(at).filter(Number.isFinite) : [];
  return {
    rows: all.length,
    nulls: all.length - values.length,
    distinct: counts.size,
    smallest: sorted[0],
    largest: sorted.at(-1),
    histogram: points.length > 0 && binned(points),
    frequent: [...counts].sort((a, b) => b[1] - a[1]).slice(0, frequentMax).map(([value, rows]) => ({ value, rows })),
  };
}

// order compares values that differ only beyond the precision of a double. They have the same number of digits.
const order = (a, b, column) => (a < b ? -1 : 1) * (isNumeric(column) && a[0] === "-" ? -1 : 1);

function binned(points) {
  const [low, high] = [Math.min(...points), Math.max(...points)];
  const whole = points.every(Number.isInteger); // each bar then covers equally many integers
  const step = whole ? Math.ceil((high - low + 1) / bins) : (high - low) / bins || 1;
  const n = whole ? Math.min(bins, Math.floor((high - low) / step) + 1) : bins;
  const heights = new Array(n).fill(0);
  for (const p of points) heights[Math.min(n - 1, Math.floor((p - low) / step))]++;
  return { low, step, heights };
}

function line(column, f) {
  const bound = (v) => el("td.clip", { title: v?.slice(0, 300) }, v?.slice(0, 100));
  return el("tr",
    el("td.clip", el("strong", column.name)),
    el("td.soft", typeName(column)),
    el(f.nulls ? "td.num" : "td.num.soft", count(f.nulls), f.nulls > 0 && ` (${percent(f.nulls, f.rows)})`),
    el("td.num", count(f.distinct)),
    bound(f.smallest),
    bound(f.largest),
    el("td", f.histogram ? histogram(f.histogram, column) : frequent(f)));
}

const percent = (n, all) => `${n < all / 100 ? "<1" : Math.floor((100 * n) / all)} %`;

function histogram({ low, step, heights }, column) {
  const top = Math.max(...heights);
  const show = (v) => (isNumeric(column) ? Number(v.toPrecision(12)) : new Date(v).toISOString().slice(0, 19).replace("T", " "));
  const bars = heights.map((h, i) => {
    const height = h && Math.max(1, (28 * h) / top);
    const title = svg("title", {}, `from ${show(low + i * step)}: ${several(h, "row")}`);
    return svg("rect", { x: i * 10, width: 9, y: 28 - height, height }, title);
  });
  const shape = { class: "histogram", role: "img", viewBox: `0 0 ${heights.length * 10} 28`, preserveAspectRatio: "none" };
  return svg("svg", { ...shape, "aria-label": `Histogram of ${column.name}: ${heights.join(", ")}` }, ...bars);
}

function frequent(f) {
  const all = f.rows - f.nulls;
  if (f.distinct === all && all > frequentMax) return el("span.soft", "all different");
  return f.frequent.map(({ value, rows }) => {
    const node = el("div.frequent", el("span", value.slice(0, 100) || "(empty)"), el("span.soft", count(rows)));
    node.style.setProperty("--share", `${(100 * rows) / all}%`);
    return node;
  });
}
