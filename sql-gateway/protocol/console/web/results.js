// The rows of a result: as a grid that draws only what is in view, as a chart, and as files.
import { chart } from "./chart.js";
import { el, duration, several } from "./dom.js";
import { plan } from "./plan.js";

const numeric = /INT|DECIMAL|FLOAT|DOUBLE|YEAR/;
const temporal = /DATE|TIME/;
const rowHeight = 25;

// result shows what a statement came to.
export function result(r) {
  const about = [r.warnings?.length && several(r.warnings.length, "warning"), r.elapsed_ms !== undefined && duration(r.elapsed_ms)];
  const head = el("div.bar.head", el("code.clip", { title: r.sql }, r.sql.trim().replace(/\s+/g, " ")));
  const node = el("section.result", head);
  if (r.error) return fill(node, head, [], failure(r.error));
  const notes = (r.warnings || []).map((w) => el("div.warning", `${w.level} ${w.code}: ${w.message}`));
  if (!r.columns.length) return fill(node, head, [r.affected === undefined ? "done" : `${several(r.affected, "row")} changed`, ...about], ...notes);
  about.unshift(`${r.truncated ? "the first " : ""}${several(r.rows.length, "row")}`);
  if (r.columns.some((c) => c.name === "estRows")) return fill(node, head, about, plan(r), ...notes);
  const rows = grid(r);
  const drawn = chartOf(r);
  const tool = (label, click, title) => el("button.act.small", { type: "button", title, click }, label);
  const turn = tool("Chart", () => {
    const charted = turn.textContent === "Chart";
    turn.textContent = charted ? "Rows" : "Chart";
    (charted ? rows.node : drawn).replaceWith(charted ? drawn : rows.node);
  });
  head.append(drawn ? turn : "", tool("Copy", () => navigator.clipboard.writeText(separated(r, "\t")), "Copy all rows, with tabs between the columns"));
  head.append(tool("CSV", () => save("result.csv", "text/csv", separated(r, ","))), tool("JSON", () => save("result.json", "application/json", objects(r))));
  return fill(node, head, about, rows.node, ...notes);
}

function fill(node, head, about, ...content) {
  head.append(el("span.soft.push", about.filter(Boolean).join(" · ")));
  node.append(...content);
  return node;
}

export function failure(e) {
  return el("div.error", el("span.bad", e.code ? `Error ${e.code}${e.state ? ` (${e.state})` : ""}: ` : ""), e.message);
}

// grid draws the rows in view. Lines are of one height, and a click on a value shows all of it.
function grid(r) {
  const order = r.rows.map((_, i) => i);
  const nums = r.columns.map((c) => numeric.test(c.type));
  const whole = el("pre.whole", { hidden: true });
  const body = el("div.lines", { role: "rowgroup" });
  const sorted = { by: -1, down: false };
  const head = el("div.record.titles", { role: "row" }, r.columns.map((c, i) => el(nums[i] ? "button.num" : "button", { type: "button", role: "columnheader", title: `${c.name} ${c.type}`, click: () => sort(i) }, c.name)));
  const view = el("div.rows", { role: "table", tabindex: 0, "aria-rowcount": r.rows.length, "aria-label": "Result", scroll: () => requestAnimationFrame(draw) }, head, body);
  view.style.setProperty("--columns", widths(r).map((w) => `${w}ch`).join(" "));
  view.style.maxHeight = `${Math.min(r.rows.length + 2, 19) * rowHeight}px`;
  body.style.height = `${Math.max(r.rows.length, 1) * rowHeight}px`;
  let first = -1;
  let seen = 0; // how far it was scrolled: the browser forgets that of a page that is away
  new ResizeObserver(() => {
    view.scrollTop = seen;
    first = -1;
    draw();
  }).observe(view);

  function sort(i) {
    sorted.down = sorted.by === i ? !sorted.down : false;
    sorted.by = i;
    const value = (k) => (nums[i] && r.rows[k][i] != null ? Number(r.rows[k][i]) : r.rows[k][i]);
    order.sort((a, b) => (sorted.down ? -1 : 1) * compare(value(a), value(b)));
    [...head.children].forEach((h, k) => h.setAttribute("aria-sort", k !== i ? "none" : sorted.down ? "descending" : "ascending"));
    first = -1;
    draw();
  }

  function draw() {
    if (!view.isConnected) return;
    seen = view.scrollTop;
    const from = Math.max(0, Math.floor(seen / rowHeight) - 10);
    if (from === first) return;
    first = from;
    if (order.length) body.replaceChildren(...order.slice(from, from + 40).map((k, i) => line(r.rows[k], from + i)));
  }

  function line(row, at) {
    const node = el("div.record", { role: "row", "aria-rowindex": at + 1 }, row.map((v, i) => el(nums[i] ? "span.num" : "span", { role: "cell", click: (e) => show(e.target, v) }, v == null ? el("span.null", "NULL") : v.slice(0, 300).replace(/\s+/g, " "))));
    node.style.top = `${at * rowHeight}px`;
    return node;
  }

  function show(cell, v) {
    body.querySelector(".picked")?.classList.remove("picked");
    cell.closest("[role=cell]").classList.add("picked");
    whole.hidden = v == null;
    whole.textContent = v;
  }

  if (!r.rows.length) body.append(el("div.empty", "No rows."));
  return { node: el("div", view, whole) };
}

// compare puts NULL first.
function compare(a, b) {
  if (a == null || b == null) return (b == null) - (a == null);
  return typeof a === "number" ? a - b : a.localeCompare(b);
}

// widths of columns, in digits, as the first rows have them.
function widths({ columns, rows }) {
  return columns.map((c, i) => Math.min(60, rows.slice(0, 200).reduce((w, row) => Math.max(w, Math.min(row[i]?.length ?? 4, 60)), c.name.length)) + 3);
}

// chartOf draws numbers over the first column that has texts or times; null if there is nothing to draw.
function chartOf(r) {
  const numbers = r.columns.map((c, i) => i).filter((i) => numeric.test(r.columns[i].type));
  const over = r.columns.findIndex((c) => !numeric.test(c.type));
  const x = over >= 0 ? over : numbers.length > 1 ? numbers[0] : -1;
  const shown = numbers.filter((i) => i !== x).slice(0, 6);
  if (!shown.length || r.rows.length < 2) return null;
  const line = x >= 0 && (x !== over || temporal.test(r.columns[x].type) || r.rows.every((row) => /^\d{4}-\d\d/.test(row[x])));
  let rows = r.rows;
  if (line) rows = [...rows].sort((a, b) => (x === over ? compare(a[x], b[x]) : a[x] - b[x]));
  rows = rows.slice(0, line ? 5000 : 60);
  const series = shown.map((i) => ({ name: r.columns[i].name, values: rows.map((row) => (row[i] == null ? null : Number(row[i]))) }));
  return chart({ labels: rows.map((row, i) => (x < 0 ? i + 1 : row[x] ?? "NULL")), series, height: 300, bars: !line });
}

function separated({ columns, rows }, mark) {
  const cell = (v) => (v == null ? "" : /[",\t\r\n]/.test(v) ? `"${v.replaceAll('"', '""')}"` : v);
  return `${[columns.map((c) => c.name), ...rows].map((row) => row.map(cell).join(mark)).join("\n")}\n`;
}

const exact = (v) => (Number.isSafeInteger(Number(v)) || String(Number(v)) === v ? Number(v) : v);

function objects({ columns, rows }) {
  return JSON.stringify(rows.map((row) => Object.fromEntries(row.map((v, i) => [columns[i].name, v != null && numeric.test(columns[i].type) ? exact(v) : v]))), null, 1);
}

function save(name, type, content) {
  const link = el("a", { href: URL.createObjectURL(new Blob([content], { type })), download: name });
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 1000);
}
