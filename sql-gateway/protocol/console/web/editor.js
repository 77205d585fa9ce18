// The SQL page: databases at the side, an editor, and what its statements came to.
import { lines, view } from "./api.js";
import { code } from "./code.js";
import { el, count, duration } from "./dom.js";
import { incoming } from "./files.js";
import { notes } from "./notes.js";
import { result, failure } from "./results.js";
import { schema } from "./schema.js";
import { place, quote } from "./sql.js";

const limits = [100, 1000, 10000];
const scriptMax = 1 << 20; // bytes that the editor takes
const example = `-- Ctrl+Enter runs what is selected, or everything. Ctrl+Space completes.
SELECT table_schema, COUNT(*) AS tables, SUM(table_rows) AS total_rows
FROM information_schema.tables
GROUP BY table_schema
ORDER BY tables DESC;`;

export function editor() {
  const button = (label, click, ...classes) => el(["button", "act", ...classes].join("."), { type: "button", click }, label);
  const side = schema({ open, insert: (text) => area.insert(text) });
  const kept = notes({ open });
  const area = code({ label: "SQL statements", placeholder: "SELECT ...", suggest: side.suggest, run: () => run(""), changed: () => sessionStorage.setItem("sql", area.value) });
  const db = el("select", { "aria-label": "Database", change: choose }, el("option", { value: "" }, "no database"));
  const limit = el("select", { "aria-label": "Most rows" }, limits.map((n) => el("option", { value: n, selected: n === 1000 }, `${count(n)} rows`)));
  const cancel = button("Cancel", () => running?.abort());
  const note = el("span.soft.push", { role: "status" });
  const files = el("div");
  const picker = el("input", { type: "file", hidden: true, multiple: true, "aria-label": "Files", change: () => (take(picker.files), (picker.value = "")) });
  const out = el("div.results", el("div.empty", "Results come here. A file that is dropped here becomes a table."));
  let running = null;
  cancel.disabled = true;

  async function run(prefix) {
    const { sql, from } = area.chosen();
    if (!sql.trim() || running) return;
    running = new AbortController();
    cancel.disabled = false;
    out.classList.add("stale");
    const begin = performance.now();
    const clock = setInterval(() => (note.textContent = `running for ${duration(performance.now() - begin)}`), 100);
    let failed = false;
    let first = true;
    const add = (node) => {
      if (first) out.replaceChildren();
      first = false;
      out.classList.remove("stale");
      out.append(node);
    };
    try {
      const request = { sql: prefix + sql, db: db.value, limit: Number(limit.value), detailed: true };
      const done = [];
      for await (const r of lines("script", request, running.signal)) {
        add(result(r, { db: request.db, earlier: r.columns?.length ? [...done] : [] }));
        done.push(r.sql);
        if (r.error) {
          failed = true;
          mark(r, sql, from, prefix);
        }
      }
    } catch (err) {
      failed = true;
      add(err.name === "AbortError" ? el("div.empty", "Cancelled.") : failure(err));
    }
    clearInterval(clock);
    running = null;
    cancel.disabled = true;
    const ms = performance.now() - begin;
    note.textContent = `${failed ? "ended" : "done"} after ${duration(ms)}`;
    kept.ran(prefix + sql, db.value, ms, failed);
    if (/\b(CREATE|ALTER|DROP|RENAME|TRUNCATE)\b/i.test(sql)) await databases();
  }

  // mark shows the place of an error in the editor.
  function mark(r, sql, from, prefix) {
    const found = place(r.sql, r.error.message);
    const at = (prefix + sql).lastIndexOf(r.sql) + from - prefix.length;
    if (found && at + found[0] >= from) area.mark(at + found[0], at + found[1]);
  }

  function open(sql, name) {
    area.value = sql;
    if (name) db.value = name;
    choose();
    run("");
  }

  function choose() {
    sessionStorage.setItem("db", db.value);
    return side.refresh(db.value);
  }

  async function databases() {
    const now = db.value || sessionStorage.getItem("db") || "";
    const names = (await view("databases")).map((r) => r.SCHEMA_NAME);
    db.replaceChildren(el("option", { value: "" }, "no database"), ...names.map((name) => el("option", { value: name }, name)));
    db.value = names.includes(now) ? now : "";
    await choose();
  }

  // take makes tables of files, and opens those with statements in the editor.
  async function take(list) {
    for (const file of list) {
      if (/\.sql$/i.test(file.name) && file.size < scriptMax) area.value = await file.text();
      else files.prepend(incoming(file, { db: db.value, databases: () => [...db.options].map((o) => o.value).filter(Boolean), done: imported }));
    }
  }

  async function imported(name, table) {
    await databases();
    open(`SELECT * FROM ${quote(name)}.${quote(table)} LIMIT 100`, name);
  }

  function save() {
    const name = prompt("Save these statements as");
    if (name) kept.keep(name, area.chosen().sql, db.value);
  }

  async function link() {
    const url = new URL(location.href);
    url.hash = `sql?${new URLSearchParams({ db: db.value, q: area.chosen().sql })}`;
    await navigator.clipboard.writeText(url.href);
    note.textContent = "a link to these statements is in the clipboard";
  }

  const panel = (title, opened, ...content) => el("details.panel", { open: opened }, el("summary", title), ...content);
  return {
    nodes: [
      el("h1.hidden", "SQL"),
      el("div.bench",
        el("aside", panel("Tables", innerWidth > 800, side.node, el("div.bar", button("Import a file", () => picker.click(), "wide"), picker)), panel("Saved", false, kept.saved), panel("History", false, kept.history)),
        el("div",
          el("section.card", area.node, el("div.bar", button("Run", () => run(""), "first"), button("Explain", () => run("EXPLAIN FORMAT='named' ")), button("Explain analyze", () => run("EXPLAIN ANALYZE FORMAT='named' ")), cancel, db, limit, button("Save", save), button("Link", link), note)),
          files, out)),
    ],
    // shown takes over the statements of a link: they are not run.
    shown(parameters) {
      const q = parameters.get("q");
      if (q != null) {
        area.value = q;
        sessionStorage.setItem("db", parameters.get("db") || "");
        history.replaceState(null, "", "#sql");
      } else if (!area.value) area.value = sessionStorage.getItem("sql") || example;
      area.focus();
    },
    refresh: databases,
    take,
  };
}
