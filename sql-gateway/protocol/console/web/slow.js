// The page Slow queries.
import { get, objects } from "./api.js";
import { el, grid, count, bytes, duration } from "./dom.js";
import { list, telling } from "./lists.js";
import { periodPicker, clock } from "./period.js";
import { planText } from "./plan.js";
import { states, stateList, timeColumns } from "./waits.js";

const timesOf = (r) => states.map((s) => 1e9 * r[`${s.toUpperCase().replace(" ", "_")}_TIME`]);

export function slow() {
  const period = periodPicker("slow", 86400);
  async function load() {
    const answer = await get(`activity/slow?${period.query}`);
    return { rows: objects(answer), warnings: answer.warnings?.map((w) => w.message) };
  }
  const about = "The 300 slowest of the period, from the slow logs of all gateways. long_query_time says what is slow.";
  return list("Slow queries", about, load, (rows) => grid(rows, [
    { name: "Ended", get: (r) => Number(r.ENDED), show: (r) => el("span.mono", clock(Number(r.ENDED))) },
    { name: "Statement", get: (r) => telling(r.QUERY), clip: true },
    { name: "Database", get: (r) => r.DB || "" },
    { name: "User", get: (r) => r.USER },
    { name: "Time", get: (r) => Number(r.QUERY_TIME), num: true, show: (r) => duration(1000 * r.QUERY_TIME) }, // old entries have no states
    timeColumns(rows, timesOf)[1],
    { name: "Keys read", get: (r) => Number(r.TOTAL_KEYS), num: true, show: (r) => count(r.TOTAL_KEYS) },
    { name: "Memory", get: (r) => Number(r.MEM_MAX), num: true, show: (r) => (r.MEM_MAX > 0 ? bytes(r.MEM_MAX) : "") },
    { name: "Outcome", get: (r) => r.SUCC, show: (r) => (r.SUCC === "1" ? el("span.pill.good", "done") : el("span.pill.bad", "failed")) },
  ], details), { db: "DB", text: "QUERY" }, period.node);
}

function details(r) {
  return el("div",
    el("pre", r.QUERY),
    el("p.soft", stateList(timesOf(r)), ` · connection ${r.CONN_ID} from ${r.HOST} to ${r.INSTANCE} · ${count(r.ROWS_SENT)} rows returned`),
    r.LOCKED_TABLE && el("p.warning", `It waited for a lock on ${r.LOCKED_SCHEMA}.${r.LOCKED_TABLE}`, r.LOCKED_ROW && `, row ${r.LOCKED_ROW}`,
      r.BLOCKER_CONN_ID && `, held by connection ${r.BLOCKER_CONN_ID}`,
      r.BLOCKER_USER && [` of user ${r.BLOCKER_USER} (${r.BLOCKER_STATE}), whose last statement was: `, el("code", r.BLOCKER_STATEMENT)]),
    r.BLOCKER_LOCK_STATEMENT && el("p.warning", "This statement took the lock: ", el("code", r.BLOCKER_LOCK_STATEMENT)),
    r.PLAN && planText(r.PLAN));
}
