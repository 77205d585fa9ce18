// A file that was dropped or chosen: what it holds, which can be changed, and the table that it becomes.
import { lines, post, send } from "./api.js";
import { el, bytes, meter, several } from "./dom.js";
import { failure } from "./results.js";
import { system } from "./schema.js";

const types = ["INT", "BIGINT", "DECIMAL(18,2)", "DOUBLE", "BOOLEAN", "DATE", "DATETIME", "TIMESTAMP", "TIME", "VARCHAR(255)", "TEXT", "JSON"];

// The settings for reading a file: a label, which the server's findings refer to, and the choices with their values. A setting
// without choices is typed in.
const detected = "(detected)";
const ways = {
  all_text: ["All text", { no: false, yes: true }],
  keep_rows: ["Keep rows", { "no totals and notes": false, all: true }],
  header: ["Header", { [detected]: null, yes: true, no: false }],
  skip_rows: ["Skip rows"],
  separator: ["Separator", { [detected]: "", commas: ",", semicolons: ";", tabs: "\t", bars: "|", spaces: "spaces" }],
  dialect: ["Dialect", { [detected]: "", csv: "csv", tsv: "tsv", escaped: "escaped", outfile: "outfile", copy: "copy", batch: "batch" }],
  order: ["Date order", { [detected]: "", dmy: "dmy", mdy: "mdy", ymd: "ymd" }],
  first_year: ["First year"],
  decimal: ["Decimal", { [detected]: "", point: ".", comma: "," }],
  encoding: ["Encoding", { [detected]: "", ...Object.fromEntries(["utf-8", "windows-1252", "windows-1250", "iso-8859-2", "windows-1254", "windows-1251", "windows-1253", "windows-1257", "macintosh", "cp850", "gbk", "big5", "shift_jis", "euc-kr"].map((e) => [e, e])) }],
  sheet: ["Sheet"],
  member: ["Member"],
  comment: ["Comment"],
  json_path: ["Json path"],
  axis_order: ["Axis order", { [detected]: "", "long-lat": "long-lat", "lat-long": "lat-long" }],
};

const choice = (name, options, change) => el("select", { "aria-label": name, change }, options.map((o) => el("option", o)));

// incoming makes a card for a file. databases gives the names there are; done is told the table.
export function incoming(file, { db, databases, done }) {
  const about = el("span.soft.clip", bytes(file.size));
  const body = el("div");
  const close = el("button.act.small.push", { type: "button", "aria-label": "Discard", click: () => node.remove() }, "×");
  const node = el("section.card.incoming", { "aria-label": file.name }, el("div.bar.title", el("strong", file.name), about, close), body);
  const how = {};
  let id = "";

  const busy = (what, share) => body.replaceChildren(el("div.soft", { role: "status" }, what), meter(share));
  const failed = (err) => body.replaceChildren(failure(err), ...(id ? [reading()] : []));

  async function begin() {
    busy("The file is being sent", 0);
    try {
      ({ id } = await send(file, (sent, all) => busy(sent < all ? "The file is being sent" : "The file is being read", sent / all)));
      await survey();
    } catch (err) {
      failed(err);
    }
  }

  async function survey(more) {
    Object.assign(how, more);
    try {
      const found = await post(`files/${id}/survey`, how);
      body.replaceChildren(...(found.question ? ask(found.question) : guess(found)));
    } catch (err) {
      failed(err);
    }
  }

  function ask({ message, answers }) {
    about.textContent = "one question";
    const given = (a) => Object.fromEntries(Object.entries(a.reading).filter(([, v]) => v != null && v !== ""));
    return [el("p", message), el("div.bar", answers.map((a) => el("button.act", { type: "button", click: () => survey(given(a)) }, a.meaning))), reading()];
  }

  // reading has what can be said about a file.
  function reading() {
    return el("details.reading", el("summary", "Read it in another way"), el("div.bar", Object.entries(ways).map(([name, [label, options]]) => {
      if (!options) return el("label.soft", `${label} `, el("input", { value: how[name] ?? "", "aria-label": label, change: (e) => survey({ [name]: e.target.value.trim() }) }));
      const select = choice(label, Object.keys(options), () => survey({ [name]: options[select.value] }));
      select.value = Object.keys(options).find((o) => options[o] === how[name]) || Object.keys(options)[0];
      return el("label.soft", `${label} `, select);
    })));
  }

  function guess(found) {
    about.textContent = `${several(found.rows, "row")} · ${found.findings[0].replace(`${file.name}: `, "")}`;
    const table = el("input", { value: found.name, "aria-label": "Table" });
    const into = el("input", { value: db && !system.has(db) ? db : "test", list: "databases", "aria-label": "Database" });
    const mode = choice("If the table exists", ["stop", "add the rows", "replace it"]);
    const columns = found.columns.map((c) => ({ ...c, nameOf: el("input", { value: c.name, "aria-label": `Name of ${c.name}` }), typeOf: el("input", { value: c.type, list: "types", "aria-label": `Type of ${c.name}` }) }));
    const load = () => fill({
      db: into.value.trim(), table: table.value.trim(), mode: { stop: "create", "add the rows": "append", "replace it": "replace" }[mode.value],
      columns: columns.map((c) => ({ name: c.nameOf.value, type: c.typeOf.value, unit: c.unit, key: c.key })),
    }, shown);
    const numeric = (c) => /INT|DECIMAL|DOUBLE/.test(c.type);
    const shown = [
      el("div.scroll", el("table.guess",
        el("thead", el("tr", columns.map((c) => el("th", c.nameOf, c.typeOf, el("span.soft", [c.key && "key", c.unit].filter(Boolean).join(" · ")))))),
        el("tbody", found.head.map((row) => el("tr", row.map((v, i) => el(numeric(columns[i]) ? "td.num" : "td.clip", v ?? el("span.null", "NULL")))))))),
      found.findings.slice(1).map((f) => el("div.warning", f.replace(`${file.name}: `, ""))),
      reading(),
      el("div.bar", el("button.act.first", { type: "button", click: load }, `Import ${several(found.rows, "row")}`), el("label.soft", "into table ", table), el("label.soft", "of database ", into), el("label.soft", "if it exists: ", mode)),
      el("datalist", { id: "types" }, types.map((t) => el("option", { value: t }))),
      el("datalist", { id: "databases" }, databases().filter((d) => !system.has(d)).map((d) => el("option", { value: d }))),
    ].flat();
    return shown;
  }

  // fill loads the rows. What fails leaves the guess where it was.
  async function fill(into, shown) {
    busy("The rows are being loaded", 0);
    try {
      for await (const step of lines(`files/${id}/load`, into)) {
        if (step.error) throw Object.assign(new Error(step.error.message), step.error);
        busy("The rows are being loaded", step.loaded / step.size);
        if (step.rows == null) continue;
        about.textContent = `${several(step.rows, "row")} imported`;
        if (step.findings) body.replaceChildren(...step.findings.map((f) => el("div.warning", f)));
        else node.remove();
        done(into.db, into.table);
      }
    } catch (err) {
      body.replaceChildren(failure(err), ...shown);
    }
  }

  begin();
  return node;
}
