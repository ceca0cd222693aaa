/** @import { Session } from "../lib/api.js" */
/** @import { Child } from "../ui/dom.js" */
import { keyLink } from "../keys/link.js";
import { query } from "../lib/api.js";
import { escapeName } from "../lib/bytes.js";
import { approximate, count, duration } from "../lib/format.js";
import { card, code, h, muted, stack, table } from "../ui/dom.js";
import { placeholder, poll } from "../ui/states.js";

/**
 * @typedef {{about: string}} Requests
 * @typedef {{key: string, end?: string, requests: Requests}} HotKey
 * @typedef {{address: string, via: string, user: string, requests: Requests}} Client
 * @typedef {{sampling: number, millis: string, reads: HotKey[], writes: HotKey[], clients: Client[]}} Traffic
 */

const REFRESH_MILLIS = 3000;

/**
 * @param {AbortSignal} signal
 * @param {URLSearchParams} parameters
 * @param {Session} session
 */
export function trafficPage(signal, parameters, { admin }) {
  if (!admin) return card("", placeholder("Hot keys and clients require the root role."));
  return poll(signal, REFRESH_MILLIS, async () => report(await query("traffic")));
}

/** @param {Traffic} traffic */
function report({ sampling, millis, reads, writes, clients }) {
  if (!sampling) {
    return card(
      "",
      placeholder(
        "Sampling is off. Start this member with ",
        code("--traffic-sampling=100"),
        " to see hot keys and clients.",
      ),
    );
  }
  const seconds = Number(millis) / 1000;
  /** @param {Requests} requests */
  const figures = ({ about }) => [count(about), approximate(Number(about) / seconds)];
  /** @param {HotKey} hot */
  const keyRow = ({ key, end, requests }) => [
    end ? code(`[${escapeName(atob(key))}, ${escapeName(atob(end))})`) : keyLink(atob(key)),
    ...figures(requests),
  ];
  /** @param {Client} client */
  const clientRow = ({ address, user, via, requests }) => [
    code(address),
    user || "–",
    via || "gRPC",
    ...figures(requests),
  ];
  return stack(
    muted(
      `KV requests to this member in the last ${duration(seconds)}${sampling > 1 ? `, estimated from one in ${sampling}` : ""}.`,
    ),
    h(
      "div",
      { class: "columns" },
      ranking("Most read", ["Key or range"], reads.map(keyRow)),
      ranking("Most written", ["Key or range"], writes.map(keyRow)),
    ),
    ranking("Clients", ["Address", "User", "Via"], clients.map(clientRow)),
  );
}

/**
 * @param {string} title
 * @param {string[]} columns
 * @param {Child[][]} rows
 */
function ranking(title, columns, rows) {
  return card(
    title,
    rows.length ? table([...columns, "Requests", "Per second"], rows) : placeholder("No requests sampled."),
  );
}
