// What EXPLAIN or EXPLAIN ANALYZE returned: a diagram, or a table with a line for each operator.
import { el, duration, count, switcher } from "./dom.js";
import { diagram } from "./plandiagram.js";
import { operators } from "./plantree.js";
import { describe } from "./planwords.js";

export const isPlan = ({ columns, rows }) =>
  rows.length > 0 && ["id", "estRows", "task", "operator info"].every((name) => columns.some((c) => c.name === name));

export function plan(result) {
  const all = operators(result);
  describe(all);
  const measured = all.some((op) => op.execution);
  const { buttons, node } = switcher({ Diagram: () => diagrams(all), Table: () => table(all, measured) });
  return el("div.plan", el("div.bar.legend", buttons, legend(all, measured)), node);
}

// planText is a plan as the gateway keeps it with slow statements: lines with tabs between columns.
export function planText(text) {
  const [header, ...rows] = text.split("\n").filter(Boolean).map((l) => l.split("\t"));
  return plan({ columns: header.map((name) => ({ name })), rows });
}

function legend(all, measured) {
  const time = (inStore) => measured && ` ${duration(all.reduce((sum, op) => sum + (op.inStore === inStore ? op.own : 0), 0))}`;
  return [
    el("span.push", el("span.swatch"), "gateway", time(false)),
    el("span", el("span.swatch.in-store"), "stores", time(true)),
    el("span", el("span.dashes"), "sent between them"),
    measured ? el("span", el("span.ramp"), "own time") : el("span", "estimates only"),
    el("span", "rows flow upwards"),
  ];
}

function diagrams(all) {
  const panel = el("aside.details", { hidden: true, "aria-label": "Details of the operator" });
  const node = el("div", { keydown: (e) => e.key === "Escape" && pick(null) });
  let picked = null;
  function pick(op, button) {
    picked?.setAttribute("aria-pressed", "false");
    picked = button === picked ? null : button;
    panel.hidden = !picked;
    if (!picked) return;
    picked.setAttribute("aria-pressed", "true");
    const close = el("button.act.small.push", { type: "button", click: () => pick(null) }, "Close");
    panel.replaceChildren(el("div.bar", el("strong", op.title), el("span.soft", op.id), close), facts(op));
    scrollBy(0, Math.max(0, picked.getBoundingClientRect().bottom + 12 - panel.getBoundingClientRect().top)); // uncovers the operator
  }
  node.append(...all.filter((op) => !op.parent).map((op) => diagram(op, pick)), panel);
  return node;
}

function facts(op) {
  const estimate = Number.isNaN(op.estimated) ? "" : `${count(op.estimated)} estimated`;
  const share = `${Math.round(100 * op.share)} % of all work`;
  const list = {
    Runs: op.inStore ? "in the stores, for each region; times are sums" : "in the gateway",
    Rows: [!Number.isNaN(op.rows) && count(op.rows), estimate].filter(Boolean).join(", "),
    Time: op.execution && `${duration(op.own)} by itself, ${share}; ${duration(op.time)} with its inputs`,
    CPU: op.cores && `${duration(op.cpu)} on ${op.cores} cores`,
    Memory: op.memory,
    Spilled: op.disk,
    Reads: op.access,
    Does: op.phrases.join("\n"),
    "Operator info": op.info,
    "Execution info": op.execution,
  };
  return el("dl", Object.entries(list).map(([name, value]) => value && [el("dt", name), el("dd", value)]));
}

function table(all, measured) {
  const head = (title, num) => el(num ? "th.num" : "th", { scope: "col" }, title);
  const line = (op) => el("tr",
    el("td.id", op.line),
    el("td", op.inStore ? "stores" : "gateway"),
    measured && [el("td.num", duration(op.own)), el("td.num", count(op.rows))],
    el("td.num.soft", Number.isNaN(op.estimated) ? "" : count(op.estimated)),
    el("td.info", [op.access, ...op.summary].filter(Boolean).join("; ")));
  const titles = [head("Operator"), head("Where"), measured && [head("Own time", true), head("Rows", true)], head("Estimated", true)];
  return el("div.scroll", el("table", el("thead", el("tr", titles, head("What"))), el("tbody", all.map(line))));
}
