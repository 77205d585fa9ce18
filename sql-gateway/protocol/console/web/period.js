// The period that a page shows. It is part of the page's address: last=SECONDS, or begin=TIME&end=TIME in Unix seconds.
import { el } from "./dom.js";

const presets = { 300: "5 minutes", 1800: "30 minutes", 3600: "hour", 21600: "6 hours", 86400: "day", 604800: "week" };

// localTime is a Unix time in the browser's zone: 2026-01-31 14:05:00.
export const localTime = (at) => new Date((at - 60 * new Date(at * 1000).getTimezoneOffset()) * 1000).toISOString().slice(0, 19).replace("T", " ");

// clock omits the date of today.
export const clock = (at) => localTime(at).replace(localTime(Date.now() / 1000).slice(0, 11), "");

export const during = ({ begin, end }) => (end - begin > 1 ? `${clock(begin)} – ${clock(end)}` : clock(begin));

export const queryOf = ({ begin, end }) => `begin=${begin}&end=${end}`;

// periodPicker returns the controls, and the query for the period in the address.
export function periodPicker(page, standard) {
  const given = new URLSearchParams(location.hash.split("?")[1]);
  const now = Math.ceil(Date.now() / 1000);
  const seconds = (name) => (/^\d{1,10}$/.test(given.get(name)) ? Number(given.get(name)) : 0);
  const last = seconds("begin") && seconds("end") ? "" : seconds("last") || standard;
  const period = last ? { begin: now - last, end: now } : { begin: seconds("begin"), end: seconds("end") };
  const go = (query) => (location.hash = `${page}?${query}`);
  const list = el("select", { "aria-label": "Period", change: () => go(`last=${list.value}`) },
    !presets[last] && el("option", { value: last }, "Chosen period"),
    Object.entries(presets).map(([value, name]) => el("option", { value, selected: Number(value) === last }, `Last ${name}`)));
  const field = (label, at) => el("input", { type: "datetime-local", step: 1, required: true, "aria-label": label, value: localTime(at) });
  const fields = [field("From", period.begin), field("To", period.end)];
  function submit(e) {
    e.preventDefault();
    const [begin, end] = fields.map((f) => new Date(f.value).getTime() / 1000);
    go(queryOf({ begin, end }));
  }
  return { node: el("form.bar.push.period", { submit }, list, fields, el("button.act", "Show")), query: last ? `last=${last}` : queryOf(period) };
}
