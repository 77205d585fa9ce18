import { get, objects, ofCluster, view, SQLError } from "./api.js";
import { chart } from "./chart.js";
import { el, count, duration, bytes, meter, grid, several } from "./dom.js";

const periods = { "10 minutes": "", "an hour": "?period=hour", "a day": "?period=day" };

// overview shows what the cluster does now and in the last minutes, and what it is made of.
export function overview() {
  const cards = el("div.cards");
  const scope = el("span.soft");
  const notes = el("div");
  const stores = el("div");
  const zones = el("div");
  const members = el("div");
  const backups = el("div");
  const period = el("select", { "aria-label": "Period", change: () => fill() }, Object.keys(periods).map((name) => el("option", name)));
  const fill = async () => {
    const [load, memory] = await Promise.all([ofCluster(`load${periods[period.value]}`, (points) => ({ points })), ofCluster("memory").catch(note)]);
    scope.replaceChildren(load.gateways ? el("span", { title: load.gateways.join(", ") }, several(load.gateways.length, "gateway")) : "");
    notes.replaceChildren(...[...load.incomplete, ...(memory.incomplete || [])].map((text) => el("p.warning", text)));
    if (!cards.matches(":hover")) cards.replaceChildren(...tiles(load.points), memoryTile(memory)); // not under the pointer that reads them
  };
  return {
    nodes: [el("div.bar.title", el("h1", "Overview"), scope, el("label.soft.push", "The last ", period)), notes, cards, el("section.card", el("h2", "Stores"), stores), zones, el("section.card", el("h2", "Backups"), backups), el("section.card", el("h2", "Cluster"), members)],
    async refresh() {
      const show = async (node, name, draw) => node.replaceChildren(await view(name).then(draw, note));
      const showZones = async () => zones.replaceChildren(...(await get("zones").then(zoneCards, (error) => [zoneCard(note(error))])));
      await Promise.all([show(stores, "stores", storeGrid), showZones(), show(members, "cluster", memberGrid), show(backups, "backups", backupGrid), fill()]);
    },
  };
}

function tiles(load) {
  const last = load.at(-1) || { qps: 0, p50: 0, p95: 0, p99: 0, connected: 0, running: 0, errors: 0 };
  const labels = load.map((p) => new Date(p.at).toLocaleTimeString());
  const places = load.map((p) => new Date(p.at).getTime());
  const seconds = places.at(-1) - places[0] < 300e3 ? "2-digit" : undefined;
  const axis = (at) => new Date(at).toLocaleTimeString([], { hour: "2-digit", minute: "2-digit", second: seconds, hourCycle: "h23" });
  const series = (name, key) => ({ name, values: load.map((p) => p[key]) });
  const tile = (title, big, small, format, ...drawn) =>
    el("section.card", el("h2", title), el("div.big", big, small && el("small", small)), drawn.length ? (load.length > 1 ? chart({ labels, places, axis, series: drawn, format }) : el("div.empty", "No past to show yet.")) : null);
  return [
    tile("Statements a second", count(last.qps), last.errors ? `${count(last.errors)} failed` : "", count, series("all", "qps"), series("failed", "errors")),
    tile("Latency at the slowest gateway", last.qps ? duration(last.p95) : "–", last.qps ? `p95 · p50 ${duration(last.p50)}` : "no statements now", duration, series("p95", "p95"), series("p50", "p50"), series("p99", "p99"), series("longest", "longest")),
    tile("Connections", count(last.connected), `${count(last.running)} running`, count, series("all", "connected"), series("running", "running")),
  ];
}

// memoryTile sums up an answer with a row for each gateway, or shows the note that replaces it.
function memoryTile(memory) {
  const total = (column) => bytes(objects(memory).reduce((sum, row) => sum + Number(row[column]), 0));
  return el("section.card", el("h2", "Memory of queries"),
    memory.rows ? el("div.big", total("QUERY_MEMORY_CURRENT"), el("small", `at most ${total("QUERY_MEMORY_MAX")} · processes ${total("MEMORY_TOTAL")}`)) : memory);
}

const size = (text) => {
  const units = { B: 1, KiB: 2 ** 10, MiB: 2 ** 20, GiB: 2 ** 30, TiB: 2 ** 40, PiB: 2 ** 50 };
  const [, n, unit] = /^([\d.e+]+)(\w+)$/.exec(text || "") || [];
  return n ? n * (units[unit] || 1) : 0;
};

function storeGrid(rows) {
  return grid(rows, [
    { name: "Store", get: (r) => Number(r.STORE_ID), num: true },
    { name: "Address", get: (r) => r.ADDRESS },
    { name: "State", get: (r) => r.STORE_STATE_NAME, show: (r) => el(`span.pill.${r.STORE_STATE_NAME === "Up" ? "good" : "bad"}`, r.STORE_STATE_NAME) },
    { name: "Regions", get: (r) => Number(r.REGION_COUNT), num: true },
    { name: "Leaders", get: (r) => Number(r.LEADER_COUNT), num: true },
    { name: "Data", get: (r) => Number(r.REGION_SIZE), num: true, show: (r) => bytes(r.REGION_SIZE * 2 ** 20) },
    { name: "Disk in use", get: (r) => 1 - size(r.AVAILABLE) / size(r.CAPACITY), show: disk },
    { name: "Up for", get: (r) => r.UPTIME },
  ]);
}

const zoneCard = (content) => el("section.card", el("h2", "Zones"), content);
const survivalPills = { yes: "span.pill.good", no: "span.pill.bad", unknown: "span.pill" };

// zoneCards is empty for a cluster without location labels.
function zoneCards(rows) {
  if (!rows.length) return [];
  return [zoneCard(grid(rows, [
    { name: "Zone", get: (r) => r.zone },
    { name: "Stores", get: (r) => r.stores, num: true },
    { name: "Placement drivers", get: (r) => r.placement_drivers, num: true },
    { name: "Cluster survives its loss", get: (r) => r.survives_loss, show: (r) => el(survivalPills[r.survives_loss], r.survives_loss) },
    { name: "Reason", get: (r) => r.reason },
  ]))];
}

function disk(r) {
  const [all, free] = [size(r.CAPACITY), size(r.AVAILABLE)];
  if (!all) return el("span.soft", "not known yet");
  return el("div", { title: `${bytes(free)} of ${bytes(all)} are free` }, meter(1 - free / all), el("span.soft", `${Math.round((1 - free / all) * 100)} % of ${bytes(all)}`));
}

// note stands in for a part that the user may lack the privilege for.
function note(error) {
  if (!(error instanceof SQLError)) throw error;
  return el("div.empty", error.message);
}

function backupGrid(rows) {
  if (!rows.length) return el("div.empty", "The cluster takes no backups. CREATE BACKUP SCHEDULE starts them.");
  return grid(rows, [
    { name: "Schedule", get: (r) => r.Name },
    { name: "Destination", get: (r) => r.Destination, clip: true },
    { name: "State", get: (r) => r.State, show: (r) => el(`span.pill.${["running", "starting"].includes(r.State) ? "good" : "bad"}`, r.State) },
    { name: "Latest restorable time", get: (r) => r.Latest_restorable || "none" },
    { name: "Earliest", get: (r) => r.Earliest_restorable || "" },
    { name: "Next full backup", get: (r) => r.Next_full || "" },
    { name: "Error", get: (r) => r.Error, clip: true },
  ]);
}

const roles = { tidb: "gateway", pd: "placement driver", tikv: "store" };

function memberGrid(rows) {
  return grid(rows, [
    { name: "Role", get: (r) => roles[r.TYPE] || r.TYPE },
    { name: "Address", get: (r) => r.INSTANCE },
    { name: "Status", get: (r) => r.STATUS_ADDRESS },
    { name: "Version", get: (r) => r.SCREE_VERSION },
    { name: "Started", get: (r) => (r.START_TIME || "").replace("T", " ").slice(0, 19) },
    { name: "Up for", get: (r) => r.UPTIME },
  ]);
}
