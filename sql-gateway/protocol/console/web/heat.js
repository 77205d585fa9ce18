// A map of keys over time: what was read and written in which table, and in which region of it.
import { get, view } from "./api.js";
import { el, bytes } from "./dom.js";

// Each period has so many intervals, of so many milliseconds.
const periods = { "10 minutes": ["", 60, 10e3], "an hour": ["?period=hour", 60, 60e3], "a day": ["?period=day", 144, 600e3] };
const kinds = { "reads and writes": (r, i) => r.read[i] + r.written[i], reads: (r, i) => r.read[i], writes: (r, i) => r.written[i] };
const bottom = 20;
const rowsMax = 150;

// heat draws the map; filter says which tables are wanted.
export function heat() {
  const canvas = el("canvas", { role: "img", "aria-label": "Reads and writes by table and time" });
  const readout = el("div.readout.soft");
  const scale = el("span.ramp");
  const most = el("span.soft");
  const select = (name, options) => el("select", { "aria-label": name, change: () => refresh() }, Object.keys(options).map((o) => el("option", o)));
  const kind = select("What is shown", kinds);
  const period = select("Period of the heat map", periods);
  let drawn = null; // the map, and where it was drawn

  async function refresh() {
    const [map, tables] = await Promise.all([get(`heat${periods[period.value][0]}`), view("names")]);
    const names = new Map(tables.map((t) => [Number(t.ID), `${t.TABLE_SCHEMA}.${t.TABLE_NAME}`]));
    drawn = arrange(whole(map, ...periods[period.value].slice(1)), names, kinds[kind.value]);
    draw();
    return map;
  }

  function draw() {
    if (!drawn || !canvas.isConnected) return;
    const style = getComputedStyle(canvas);
    const width = canvas.parentNode.clientWidth;
    const { rows, ends, top } = drawn;
    const left = width < 500 ? 96 : 170;
    const each = Math.max(3, Math.min(24, Math.floor(340 / Math.max(rows.length, 1))));
    const height = Math.max(rows.length * each, 40);
    const slot = (width - left) / Math.max(ends.length, 1);
    const ratio = devicePixelRatio;
    canvas.width = width * ratio;
    canvas.height = (height + bottom) * ratio;
    canvas.style.width = `${width}px`;
    canvas.style.height = `${height + bottom}px`;
    Object.assign(drawn, { left, each, slot, height });
    const pen = canvas.getContext("2d");
    pen.scale(ratio, ratio);
    pen.font = "11px system-ui, sans-serif";
    pen.fillStyle = style.borderTopColor;
    pen.fillRect(left, 0, width - left, height);
    pen.fillStyle = style.outlineColor;
    rows.forEach((r, y) => r.values.forEach((v, x) => {
      if (!v) return;
      pen.globalAlpha = strength(v, top);
      pen.fillRect(left + x * slot, y * each, Math.max(slot - 0.5, 1), Math.max(each - (each > 6 ? 1 : 0), 1));
    }));
    pen.globalAlpha = 1;
    pen.fillStyle = style.color;
    let free = 0;
    rows.forEach((r, y) => {
      if (y && rows[y - 1].name === r.name) return;
      if (y) pen.fillRect(0, y * each - 0.5, each > 6 ? 0 : width, 0.5);
      if (y * each < free) return;
      free = y * each + 13;
      pen.fillText(fit(pen, r.name, left - 8), 0, y * each + Math.min(each / 2 + 4, 12));
    });
    const every = Math.max(1, Math.ceil(ends.length / Math.max(1, Math.floor((width - left) / 80))));
    for (let x = 0; x < ends.length; x += every) pen.fillText(clock(ends[x]), left + x * slot, height + 14);
    most.textContent = top ? `${bytes(top)}/s` : "";
    readout.textContent = rows.length ? "" : "Nothing was read or written in this time.";
  }

  canvas.addEventListener("pointermove", (e) => {
    const { rows, ends, left, each, slot } = drawn || {};
    const row = rows?.[Math.floor(e.offsetY / each)];
    const x = Math.floor((e.offsetX - left) / slot);
    if (!row || x < 0 || x >= ends.length) return;
    readout.replaceChildren(el("strong", clock(ends[x])), ` ${row.name}${row.region ? `, region ${row.region}` : ""}: ${bytes(row.read[x])}/s read, ${bytes(row.written[x])}/s written`);
  });
  canvas.addEventListener("pointerleave", () => readout.replaceChildren());
  const holder = el("div.heat", canvas);
  new ResizeObserver(draw).observe(holder);
  return {
    node: el("section.card", el("div.bar.title", el("h2", "Reads and writes over time"), el("span.push"), kind, el("label.soft", "the last ", period)), holder, el("div.bar.legend", readout, el("span.push"), el("span.soft", "0"), scale, most)),
    refresh,
  };
}

// whole puts intervals from before the gateway's start in front, in which nothing is known.
function whole({ ends, rows }, intervals, step) {
  const last = ends.at(-1) || Date.now();
  const before = new Array(Math.max(0, intervals - ends.length)).fill(0);
  return { ends: [...before.map((_, i) => last - (intervals - 1 - i) * step), ...ends], rows: rows.map((r) => ({ ...r, read: [...before, ...r.read], written: [...before, ...r.written] })) };
}

// arrange orders rows by table, and puts the regions of a table together if there are too many. Tables without a name, which have been
// dropped or which the user may not see, share one row.
function arrange({ ends, rows }, names, value) {
  const gone = rows.filter((r) => !names.has(r.table));
  rows = rows.filter((r) => names.has(r.table)).map((r) => ({ ...r, name: names.get(r.table) }));
  if (gone.length) rows.push({ ...sum(gone), region: 0, name: "(dropped or hidden)" });
  if (rows.length > rowsMax) rows = [...Map.groupBy(rows, (r) => r.name).values()].map(sum);
  rows = rows.map((r) => ({ ...r, values: ends.map((_, i) => value(r, i)) })).filter((r) => r.values.some(Boolean));
  rows.sort((a, b) => a.name.localeCompare(b.name) || a.region - b.region);
  return { ends, rows, top: Math.max(0, ...rows.map((r) => Math.max(...r.values))) };
}

function sum(rows) {
  const add = (key) => rows[0][key].map((_, i) => rows.reduce((n, r) => n + r[key][i], 0));
  return { ...rows[0], region: rows.length > 1 ? 0 : rows[0].region, read: add("read"), written: add("written") };
}

// strength is that of the colour: each step of ten times more is as large as the one before.
const strength = (v, top) => 0.12 + 0.88 * Math.max(0, 1 - Math.log10(top / v) / 5);
const clock = (ms) => new Date(ms).toLocaleTimeString([], { hour: "2-digit", minute: "2-digit", second: "2-digit", hourCycle: "h23" });

function fit(pen, text, width) {
  if (pen.measureText(text).width <= width) return text;
  while (text && pen.measureText(`${text}…`).width > width) text = text.slice(0, -1);
  return `${text}…`;
}
