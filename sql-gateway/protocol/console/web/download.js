// The download of a result. The gateway writes the file: from the rows that the page has if these are all and exact, and otherwise
// by running the query again.
import { lines } from "./api.js";
import { el, count, several } from "./dom.js";

const wide = (column) => column.precision > 38;

// downloads returns the menu of a result, and the line that reports on a download. origin has the database in which the result's
// script began, and the statements before it.
export function downloads(r, origin) {
  const incomplete = r.truncated || r.inexact || r.rounded;
  const again = incomplete && !r.not_repeatable;
  const partial = incomplete && !again;
  const status = el("div", { role: "status" });
  const formats = [["CSV", { format: "csv" }], ["JSON", { format: "json" }], ["Parquet", { format: "parquet", decimal128: true }]];
  if (r.columns.some(wide)) formats.push(["Parquet, decimals beyond 38 digits", { format: "parquet", decimal128: false }]);
  const about = partial
    ? `Only what is shown. The statement is not run again because ${r.not_repeatable}.`
    : again ? "All rows. The query runs again, read-only." : `All of the ${several(r.rows.length, "row")}.`;
  const items = formats.map(([label, options]) => el("button", { type: "button", click: () => start(options) }, label));
  const menu = el("details.download", el("summary", "Download"), el("div", items, el("p.soft", about)));
  menu.addEventListener("focusout", (e) => e.relatedTarget && !menu.contains(e.relatedTarget) && (menu.open = false));
  menu.addEventListener("keydown", (e) => e.key === "Escape" && (menu.open = false));

  async function start(options) {
    menu.open = false;
    const say = (spec, text) => status.replaceChildren(el(spec, text));
    const name = !partial ? "result" : r.truncated ? `result-first-${r.rows.length}-rows` : "result-as-shown";
    const source = again ? { sql: r.sql, ...origin } : { columns: r.columns.map((c) => asShown(c, r)), rows: r.rows };
    say("p.soft", "Preparing the download…");
    try {
      for await (const line of lines("download", { ...options, ...source, name })) {
        if (line.error) throw new Error(line.error.message);
        if (!line.link) {
          say("p.soft", `Downloaded ${partial ? "the shown " : ""}${count(line.rows)} row${line.rows === 1 ? "" : "s"}.`);
          return status.append(...(line.warnings || []).map((w) => el("div.warning", `${w.level} ${w.code}: ${w.message}`)));
        }
        el("a", { href: line.link, download: "" }).click();
        say("p.soft", "Downloading…");
      }
      throw new Error("the gateway did not finish it");
    } catch (err) {
      say("p.error", `The download failed: ${err.message}`);
    }
  }
  return { menu, status };
}

// asShown makes a binary column text if its values may have been replaced by their hexadecimal form.
const asShown = (column, r) => (r.inexact && /BINARY|BLOB|BIT|GEOMETRY|VECTOR/.test(column.type) ? { ...column, type: "TEXT" } : column);
