// Times by wait state. They are arrays in the order of states, which is that of package waits.
import { el, duration } from "./dom.js";

export const states = ["running", "planning", "store", "client", "commit", "timestamp", "backoff", "admission", "metadata lock", "row lock"];

export const sum = (list) => list.reduce((a, b) => a + b, 0);

export const nanoseconds = (n) => duration(n / 1e6);

export const mainState = (times) => (sum(times) ? states[times.indexOf(Math.max(...times))] : "");

// stateKey names the i-th state beside its colour.
export const stateKey = (i, ...more) => el("span.state", el(`span.key.wait${i}`), states[i], more);

// stateList names the states with at least a hundredth of the time, greatest first.
export const stateList = (times) =>
  [...times.keys()].filter((i) => times[i] > sum(times) / 100).sort((a, b) => times[b] - times[a]).map((i) => stateKey(i, ` ${nanoseconds(times[i])}`));

// stateBar draws times as a part of whole.
export function stateBar(times, whole) {
  return el("div.stack", times.map((t, i) => {
    const part = t > 0 && el(`span.wait${i}`, { title: `${states[i]} ${nanoseconds(t)}` });
    if (part) part.style.width = `${(100 * t) / whole}%`;
    return part;
  }));
}

// timeColumns are the columns of a grid for the times that timesOf returns.
export function timeColumns(rows, timesOf) {
  const most = Math.max(...rows.map((r) => sum(timesOf(r))));
  return [
    { name: "Time", num: true, get: (r) => sum(timesOf(r)), show: (r) => nanoseconds(sum(timesOf(r))) },
    { name: "Mostly", get: (r) => mainState(timesOf(r)), show: (r) => el("div.mostly", stateBar(timesOf(r), most), mainState(timesOf(r))) },
  ];
}
