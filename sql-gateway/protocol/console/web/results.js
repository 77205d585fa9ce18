// The result of a statement, and its rows as a grid that draws only what is in view.
import { el, duration, several, switcher } from "./dom.js";
import { downloads } from "./download.js";
import { isPlan, plan } from "./plan.js";
import { canChart, resultChart } from "./resultchart.js";
import { summary } from "./summary.js";
import { compare, isNumeric, typeName } from "./values.js";

const rowHeight = 25;

// result shows what a statement came to. origin is passed to downloads and summary.
export function result(r, origin) {
  const about = [r.warnings?.length && several(r.warnings.length, "warning"), r.elapsed_ms !== undefined && duration(r.elapsed_ms)];
  const head = el("div.bar.head", el("code.clip", { title: r.sql }, r.sql.trim().replace(/\s+/g, " ")));
  const node = el("section.result", head);
  if (r.error) return fill(node, head, [], failure(r.error));
  const notes = (r.warnings || []).map((w) => el("div.warning", `${w.level} ${w.code}: ${w.message}`));
  if (!r.columns.length) return fill(node, head, [r.affected === undefined ? "done" : `${several(r.affected, "row")} changed`, ...about], ...notes);
  about.unshift(`${r.truncated ? "the first " : ""}${several(r.rows.length, "row")}`);
  if (isPlan(r)) return fill(node, head, about.slice(r.truncated ? 0 : 1), plan(r), ...notes);
  const views = switcher({ Rows: () => grid(r), Summary: () => summary(r, origin), ...(canChart(r) && { Chart: () => resultChart(r) }) });
  const copy = { type: "button", title: "Copy the rows shown, for a spreadsheet", click: () => navigator.clipboard.writeText(tabbed(r)) };
  const { menu, status } = downloads(r, origin);
  head.append(views.buttons, el("button.act.small", copy, "Copy"), menu);
  return fill(node, head, about, status, views.node, ...notes);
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
  const nums = r.columns.map(isNumeric);
  const whole = el("pre.whole", { hidden: true });
  const body = el("div.lines", { role: "rowgroup" });
  const sorted = { by: -1, down: false };
  const head = el("div.record.titles", { role: "row" }, r.columns.map((c, i) => el(nums[i] ? "button.num" : "button", { type: "button", role: "columnheader", title: c.name, click: () => sort(i) }, el("span", c.name), el("small", typeName(c)))));
  const view = el("div.rows", { role: "table", tabindex: 0, "aria-rowcount": r.rows.length, "aria-label": "Result", scroll: () => requestAnimationFrame(draw) }, head, body);
  view.style.setProperty("--columns", widths(r).map((w) => `${w}ch`).join(" "));
  view.style.maxHeight = `${Math.min(r.rows.length + 3, 20) * rowHeight}px`;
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
  return el("div", view, whole);
}

// widths of columns, in digits, as the first rows have them.
function widths({ columns, rows }) {
  return columns.map((c, i) => Math.min(60, rows.slice(0, 200).reduce((w, row) => Math.max(w, Math.min(row[i]?.length ?? 4, 60)), Math.max(c.name.length, typeName(c).length - 2))) + 3);
}

// tabbed has tabs between the columns, and an apostrophe before text that a spreadsheet would evaluate as a formula.
function tabbed({ columns, rows }) {
  const text = (v) => {
    v = v.replace(/^(?=[\s\p{Cc}]*[=+\-@])/u, "'");
    return /[",;\t\r\n]/.test(v) ? `"${v.replaceAll('"', '""')}"` : v;
  };
  const line = (row) => row.map((v, i) => (v == null ? "" : isNumeric(columns[i]) ? v : text(v))).join("\t");
  return `${[columns.map((c) => text(c.name)).join("\t"), ...rows.map(line)].join("\n")}\n`;
}
