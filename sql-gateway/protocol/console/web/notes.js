// What was run and what was kept, in this browser alone.
import { el, duration } from "./dom.js";

const historyMax = 200;
const secret = /IDENTIFIED|PASSWORD|(ACCESS[-_]KEY|SESSION[-_]TOKEN)=/i;

const read = (name) => {
  try {
    return JSON.parse(localStorage.getItem(name)) || [];
  } catch {
    return [];
  }
};

export function notes({ open }) {
  const history = el("div.notes");
  const saved = el("div.notes");

  function entry(n, ...rest) {
    return el("div.note", el("button", { type: "button", title: n.sql, click: () => open(n.sql, n.db) }, el("span.clip", n.name || n.sql.trim().replace(/\s+/g, " ")), el("span.soft", ...rest)));
  }

  function draw() {
    const done = read("history");
    history.replaceChildren(...done.map((n) => entry(n, `${n.at.slice(0, 16).replace("T", " ")} · ${n.failed ? "failed" : duration(n.ms)}`)));
    if (!done.length) history.append(el("div.empty", "What you run is listed here."));
    const kept = read("saved");
    saved.replaceChildren(
      ...kept.map((n) => {
        const line = entry(n, n.db);
        line.append(el("button.act.small", { type: "button", "aria-label": `Forget ${n.name}`, click: () => write("saved", kept.filter((k) => k !== n)) }, "×"));
        return line;
      }),
    );
    if (!kept.length) saved.append(el("div.empty", "Save keeps a statement under a name."));
  }

  function write(name, list) {
    localStorage.setItem(name, JSON.stringify(list));
    draw();
  }

  draw();
  return {
    history,
    saved,
    // ran notes a statement, unless there is a password or a key in it.
    ran(sql, db, ms, failed) {
      if (secret.test(sql)) return;
      const others = read("history").filter((n) => n.sql !== sql || n.db !== db);
      write("history", [{ sql, db, ms, failed, at: new Date().toISOString() }, ...others].slice(0, historyMax));
    },
    keep(name, sql, db) {
      write("saved", [{ name, sql, db }, ...read("saved").filter((n) => n.name !== name)]);
    },
  };
}
