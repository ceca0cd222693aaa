/** @import { RequestTotals } from "../lib/rates.js" */
/** @import { Child } from "../ui/dom.js" */
import { query } from "../lib/api.js";
import { count, duration, hexId, size } from "../lib/format.js";
import { rates } from "../lib/rates.js";
import { chart, WINDOW_SECONDS } from "../ui/chart.js";
import { badge, card, code, h, muted, row, stack, table } from "../ui/dom.js";
import { errorNotice, poll } from "../ui/states.js";

/**
 * @typedef {{id: string, name: string, clientUrls: string[], learner: boolean, lag?: string,
 *   leaderPriority?: number, backupAgeSeconds?: number, featureLevel?: number, commit?: string}} Member
 * @typedef {{self: string, leader: string, term: string, revision: string, keys: string, members: Member[],
 *   storage?: {bytes: string, bytesInUse: string, quota: string}, alarms: {member: string, type: string}[],
 *   requests: RequestTotals, featureLevel: number}} Overview
 * @typedef {{time: number, totals: RequestTotals}} Reading
 */

const REFRESH_MILLIS = 2000;

/** @param {AbortSignal} signal */
export function overviewPage(signal) {
  /** @type {Reading[]} */
  let readings = [];
  /** @type {Overview | undefined} */
  let last;
  async function render() {
    /** @type {Overview} */
    const overview = (last = await query("overview"));
    const now = performance.now() / 1000;
    readings = [
      ...readings.filter(({ time }) => now - time <= WINDOW_SECONDS),
      { time: now, totals: overview.requests },
    ];
    return view(overview, readings, false);
  }
  return poll(signal, REFRESH_MILLIS, render, () => last && view(last, readings, true));
}

/**
 * @param {Overview} overview
 * @param {Reading[]} readings at least one
 * @param {boolean} isStale whether the member has stopped responding, so that the cluster's health is unknown
 */
function view(overview, readings, isStale) {
  return stack(
    stack(...(isStale ? [] : problems(overview)).map((problem) => errorNotice(problem))),
    h(
      "div",
      { class: "columns stats" },
      isStale ? stat("Leader", "Unknown", "Alarms unknown") : leaderStat(overview),
      stat("Keys", count(overview.keys), `Revision ${overview.revision}`),
      storageStat(overview),
      backupStat(overview),
    ),
    card(
      "Members",
      table(
        ["Name", "Role", "Leader priority", "ID", "Client URLs", "Release", "Lag (entries)", "Backup age"],
        overview.members.map((member) => memberRow(member, overview, isStale)),
        "unbroken",
      ),
      muted(`The cluster uses feature level ${overview.featureLevel}.`),
    ),
    charts(readings, readings[readings.length - 1].time),
  );
}

/** @type {(id: string, overview: Overview) => string} */
const nameOf = (id, { members }) => members.find((member) => member.id === id)?.name || hexId(id);

/** @param {Overview} overview */
function problems(overview) {
  return [
    ...(overview.leader === "0" ? ["This member has no leader. Writes fail, and reads may be stale."] : []),
    ...overview.members
      .filter(({ lag }) => lag === undefined)
      .map(({ id, name }) => (name ? `Member ${name} is not responding.` : `Member ${hexId(id)} has not started.`)),
    ...overview.alarms.map(({ type, member }) => `Alarm ${type} on member ${nameOf(member, overview)}`),
  ];
}

/** @type {(title: string, value: Child, note: string, ...extras: Child[]) => HTMLElement} */
const stat = (title, value, note, ...extras) => card(title, h("strong", {}, value), muted(note), ...extras);

/** @param {Overview} overview */
function leaderStat(overview) {
  const name = overview.leader === "0" ? h("span", { class: "bad" }, "No leader") : nameOf(overview.leader, overview);
  return stat("Leader", name, `Term ${overview.term}${problems(overview).length ? "" : " · no alarms"}`);
}

/** @param {Overview} overview */
function storageStat({ storage }) {
  if (!storage) return stat("Database size", "–", "Needs the root role");
  const { bytes, bytesInUse, quota } = storage;
  const limited = Number(quota) > 0;
  return stat(
    "Database size",
    size(bytes),
    `${size(bytesInUse)} in use · ${limited ? size(quota) : "no"} quota`,
    limited ? h("progress", { value: bytes, max: quota, "aria-label": "Quota used" }) : "",
  );
}

/** @param {Overview} overview */
function backupStat({ members }) {
  const ages = members.map((member) => member.backupAgeSeconds ?? Infinity);
  const newest = Math.min(...ages);
  return Number.isFinite(newest)
    ? stat("Backup age", duration(newest), `Newest backup, by ${members[ages.indexOf(newest)].name}`)
    : stat("Backup age", "–", "No member reports a backup");
}

/**
 * @param {Reading[]} readings
 * @param {number} now
 */
function charts(readings, now) {
  const points = readings
    .slice(1)
    .map(({ time, totals }, i) => ({ age: now - time, ...rates(readings[i].totals, totals, time - readings[i].time) }));
  /** @param {keyof (typeof points)[0]} name */
  const series = (name) => points.map((point) => point[name]);
  return h(
    "div",
    { class: "columns" },
    chart("Requests per second", series("age"), { Reads: series("reads"), Writes: series("writes") }),
    chart("Latency (ms)", series("age"), { p99: series("p99"), Mean: series("mean") }),
  );
}

/**
 * @param {Member} member
 * @param {Overview} overview
 * @param {boolean} isStale
 */
function roleBadge({ id, learner, lag }, { self, leader }, isStale) {
  if (isStale && id !== self) return badge("Unknown", "warn");
  if (isStale || lag === undefined) return badge("No response", "bad");
  return id === leader ? badge("Leader", "good") : badge(learner ? "Learner" : "Follower");
}

/**
 * @param {Member} member
 * @param {Overview} overview
 * @param {boolean} isStale
 */
function memberRow(member, overview, isStale) {
  const { id, name, clientUrls, leaderPriority, lag, backupAgeSeconds, featureLevel, commit } = member;
  return [
    row(name || "(not started)", id === overview.self ? muted("(this member)") : ""),
    roleBadge(member, overview, isStale),
    leaderPriority === undefined ? "–" : String(leaderPriority),
    code(hexId(id)),
    code(clientUrls.join("\n")),
    featureLevel === undefined ? "–" : row(`Level ${featureLevel}`, commit ? code(commit) : ""),
    isStale || lag === undefined ? "–" : count(lag),
    backupAgeSeconds === undefined ? "–" : duration(backupAgeSeconds),
  ];
}
