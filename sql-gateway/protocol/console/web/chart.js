// Charts with a scale, and the values under the pointer.
import { el, svg, count, compact } from "./dom.js";

const left = 52;
const bottom = 20;

// chart draws series, [{name, values}], as lines, bars or points. labels name the values, which are evenly spaced unless places has
// their ascending positions; axis then formats a position. A line breaks at null, and passes over undefined.
export function chart({ labels, series, places, axis, height = 110, format = count, kind = "lines" }) {
  const bars = kind === "bars";
  const readout = el("div.readout.soft", { "aria-live": "off" }, series.length > 1 && names(series));
  const canvas = el("div.canvas", { role: "img", "aria-label": series.map((s) => s.name).join(", ") });
  const node = el("div.chart", canvas, readout);
  canvas.style.height = `${height}px`;
  let width = 0;
  new ResizeObserver(([entry]) => {
    const now = Math.round(entry.contentRect.width);
    if (now && now !== width) draw((width = now));
  }).observe(canvas);

  const n = labels.length;
  const all = series.flatMap((s) => s.values).filter((v) => v != null);
  const steps = ticks(all.reduce((a, b) => Math.min(a, b), 0), all.reduce((a, b) => Math.max(a, b), 0));
  const [low, high] = [steps[0], steps.at(-1)];
  const y = (v) => 6 + (height - bottom - 6) * (1 - (v - low) / (high - low || 1));
  const slot = () => (width - left - 6) / Math.max(bars ? n : n - 1, 1);
  const span = places && places.at(-1) - places[0];
  const x = (i) => (span ? left + ((width - left - 6) * (places[i] - places[0])) / span : left + slot() * (bars ? i + 0.5 : i));

  function draw() {
    const root = svg("svg", { width, height });
    for (const v of steps) root.append(svg("line", { class: "rule", x1: left, x2: width - 6, y1: y(v), y2: y(v) }), text(left - 7, y(v) + 4, format === count ? compact(v) : format(v), "end"));
    root.append(...(bars ? barLabels() : axisLabels()));
    series.forEach((s, k) => root.append({ bars: columnsOf, lines: path, points: dots }[kind](s, k)));
    const line = svg("line", { class: "pointer", y1: 4, y2: height - bottom, visibility: "hidden" });
    root.append(line);
    root.addEventListener("pointermove", (e) => point(e, line));
    root.addEventListener("pointerleave", () => {
      line.setAttribute("visibility", "hidden");
      readout.replaceChildren(...(series.length > 1 ? names(series) : []));
    });
    canvas.replaceChildren(root);
  }

  const labelWidth = (texts) => 6.5 * texts.reduce((most, t) => Math.max(most, short(t).length), 1) + 10;

  function barLabels() {
    const every = Math.ceil(labelWidth(labels) / slot());
    return labels.flatMap((label, i) => (i % every ? [] : text(x(i), height - 4, short(label), "middle")));
  }

  // axisLabels has both ends of the axis, and as many labels between them as fit.
  function axisLabels() {
    const room = width - left - 6;
    const each = 1.4 * labelWidth(span ? [axis(places[0]), axis(places.at(-1))] : labels);
    const gaps = Math.min(Math.max(1, Math.floor(room / each)), 8, span ? 8 : n - 1);
    return Array.from({ length: gaps + 1 }, (_, k) => {
      const share = gaps && k / gaps;
      const i = Math.round(share * (n - 1));
      const [at, label] = span ? [left + room * share, axis(places[0] + span * share)] : [x(i), short(labels[i])];
      return text(at, height - 4, label, k === 0 ? "start" : k === gaps ? "end" : "middle", "place");
    });
  }

  function dots(s, k) {
    const d = s.values.map((v, i) => (v == null ? "" : `M${x(i).toFixed(1)} ${y(v).toFixed(1)}h0`)).join("");
    return svg("path", { class: `line dots series${k % 6}`, d });
  }

  function path(s, k) {
    const runs = [[]];
    s.values.forEach((v, i) => {
      if (v === null) runs.push([]);
      else if (v !== undefined) runs.at(-1).push(`${x(i).toFixed(1)} ${y(v).toFixed(1)}`);
    });
    const mark = "m-1 -1h2v2h-2z"; // a line of one point would be invisible
    const d = runs.map((run) => (run.length ? `M${run.join("L")}${run.length === 1 ? mark : ""}` : "")).join("");
    return svg("path", { class: `line series${k % 6}`, d });
  }

  function columnsOf(s, k) {
    const each = (slot() * 0.8) / series.length;
    return svg("g", { class: `series${k % 6}` }, ...s.values.map((v, i) => svg("rect", { x: x(i) - slot() * 0.4 + each * k, width: Math.max(each - 1, 1), y: Math.min(y(v ?? 0), y(0)), height: Math.abs(y(v ?? 0) - y(0)) })));
  }

  function point(e, line) {
    const at = e.clientX - canvas.getBoundingClientRect().left;
    const i = labels.reduce((best, _, k) => (Math.abs(x(k) - at) < Math.abs(x(best) - at) ? k : best), 0);
    line.setAttribute("x1", x(i));
    line.setAttribute("x2", x(i));
    line.setAttribute("visibility", "visible");
    readout.replaceChildren(el("strong", labels[i]), ...series.flatMap((s, k) => [el(`span.key.series${k % 6}`), `${series.length > 1 ? `${s.name} ` : ""}${s.values[i] == null ? "–" : format(s.values[i])}`]));
  }
  return node;
}

const names = (series) => series.flatMap((s, k) => [el(`span.key.series${k % 6}`), s.name]);

const text = (x, y, content, anchor, name) => svg("text", { x, y, "text-anchor": anchor, class: name }, String(content));
const short = (label) => (String(label).length > 16 ? `${String(label).slice(0, 15)}…` : String(label));

// ticks are round values that span a range: two to five steps.
export function ticks(low, high) {
  if (high === low) high = low + 1;
  const rough = (high - low) / 4;
  const unit = 10 ** Math.floor(Math.log10(rough));
  const step = [1, 2, 5, 10].map((f) => f * unit).find((s) => s >= rough);
  const from = Math.floor(low / step);
  const to = Math.ceil(high / step);
  return Array.from({ length: to - from + 1 }, (_, i) => Number(((from + i) * step).toPrecision(12)));
}
