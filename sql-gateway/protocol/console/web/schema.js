// The databases with their tables and columns: shown at the side, and suggested while one writes.
import { post, view } from "./api.js";
import { el, bytes, count } from "./dom.js";
import { functions, literal, quote, tokens, words } from "./sql.js";

export const system = new Set(["information_schema", "mysql", "performance_schema", "sys"]);

export function schema({ open, insert }) {
  const tree = el("div.tree");
  const filter = el("input", { type: "search", placeholder: "Find a table", "aria-label": "Find a table", input: () => draw() });
  const columns = new Map(); // by database and table
  let tables = [];
  let current = "";

  const key = (db, table) => `${db}\0${table}`.toLowerCase();

  // columnsOf reads those of a table once.
  function columnsOf(db, table) {
    const k = key(db, table);
    if (!columns.has(k)) {
      const sql = `SELECT COLUMN_NAME, COLUMN_TYPE, COLUMN_KEY FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = ${literal(db)} AND TABLE_NAME = ${literal(table)} ORDER BY ORDINAL_POSITION`;
      const list = post("query", { sql, limit: 5000 }).then(({ rows }) => rows.map(([name, type, index]) => ({ name, type, index })));
      const entry = { list: [], ready: list.then((l) => (entry.list = l)) };
      entry.ready.catch(() => columns.delete(k));
      columns.set(k, entry);
    }
    return columns.get(k);
  }

  function draw() {
    const wanted = filter.value.trim().toLowerCase();
    const shown = tables.filter((t) => !wanted || `${t.TABLE_SCHEMA}.${t.TABLE_NAME}`.toLowerCase().includes(wanted));
    const databases = [...Map.groupBy(shown, (t) => t.TABLE_SCHEMA)].sort(([a], [b]) => system.has(a) - system.has(b));
    const only = databases.filter(([db]) => !system.has(db)).length === 1;
    tree.replaceChildren(...databases.map(([db, list]) => database(db, list, wanted || db === current || (only && !system.has(db)))));
    if (!databases.length) tree.append(el("div.empty", tables.length ? "No table has this in its name." : "There are no tables yet."));
  }

  function database(db, list, opened) {
    const inside = el("div");
    const node = el("details", { open: Boolean(opened), toggle: () => node.open && !inside.childNodes.length && inside.append(...list.map(table)) }, el("summary", db, el("span.soft", count(list.length))), inside);
    if (opened) inside.append(...list.map(table));
    return node;
  }

  function table(t) {
    const [db, name] = [t.TABLE_SCHEMA, t.TABLE_NAME];
    const full = `${quote(db)}.${quote(name)}`;
    const inside = el("div.columns");
    const isView = t.TABLE_TYPE.includes("VIEW");
    const fill = async () => {
      if (!node.open || inside.childNodes.length) return;
      inside.append(...(await columnsOf(db, name).ready).map((c) => el("button.column", { type: "button", title: `Write ${c.name}`, click: () => insert(quote(c.name)) }, c.name, el("span.soft", c.index === "PRI" ? `${c.type} · key` : c.type))));
    };
    const look = el("button.act.small", { type: "button", title: `Look at the rows of ${name}`, click: (e) => (e.preventDefault(), open(`SELECT * FROM ${full} LIMIT 100`, db)) }, "rows");
    const about = isView ? "view" : `${count(t.TABLE_ROWS)} rows · ${bytes(t.SIZE)}`;
    const node = el("details.table", { toggle: fill }, el("summary", { title: about }, el("span.name", name), el("span.soft", isView ? "view" : bytes(t.SIZE)), look), inside);
    return node;
  }

  // suggest gives what can stand at the caret: columns behind a table's name or alias, else words, tables and columns that are in the statement.
  function suggest(text, caret) {
    const before = /(?:([\w$]+|`[^`]+`)\.)?([\w$]*)$/.exec(text.slice(0, caret));
    const [, owner, word] = before;
    if (!owner && word.length < 2) return null;
    const from = caret - word.length;
    const used = usedTables(text);
    let list;
    if (owner) {
      const name = owner.replaceAll("`", "").toLowerCase();
      const t = used.get(name);
      list = t ? columnsOf(t.TABLE_SCHEMA, t.TABLE_NAME).list.map(columnItem) : tables.filter((t) => t.TABLE_SCHEMA.toLowerCase() === name).map(tableItem);
    } else {
      const own = new Set([...used.values()].flatMap((t) => columnsOf(t.TABLE_SCHEMA, t.TABLE_NAME).list));
      list = [...[...own].map(columnItem), ...tables.filter((t) => t.TABLE_SCHEMA === current).map(tableItem), ...words.map((w) => ({ text: w, about: "" })), ...functions.map((f) => ({ text: `${f}(`, about: "" }))];
    }
    const start = word.toLowerCase();
    list = list.filter((i) => i.text.replace("`", "").toLowerCase().startsWith(start) && i.text.toLowerCase() !== start);
    return { from, list: list.slice(0, 50) };
  }

  const columnItem = (c) => ({ text: quote(c.name), about: c.type });
  const tableItem = (t) => ({ text: quote(t.TABLE_NAME), about: t.TABLE_TYPE.includes("VIEW") ? "view" : "table" });

  // usedTables are the tables that a text names, by their names and aliases.
  function usedTables(text) {
    const found = new Map();
    const list = [...tokens(text)].filter((t) => t.kind !== "comment" && t.text.trim());
    const name = (t) => (t && (t.kind === "word" || t.kind === "name") ? t.text.replaceAll("`", "").toLowerCase() : "");
    list.forEach((t, i) => {
      const db = list[i - 1]?.text === "." ? name(list[i - 2]) : current.toLowerCase();
      const table = name(t) && tables.find((x) => x.TABLE_NAME.toLowerCase() === name(t) && x.TABLE_SCHEMA.toLowerCase() === db);
      if (!table) return;
      found.set(name(t), table);
      const alias = list[i + 1]?.text.toUpperCase() === "AS" ? name(list[i + 2]) : name(list[i + 1]);
      if (alias) found.set(alias, table);
    });
    return found;
  }

  return {
    node: el("div", filter, tree),
    suggest,
    async refresh(db) {
      current = db;
      columns.clear();
      tables = await view("tables");
      draw();
    },
  };
}
