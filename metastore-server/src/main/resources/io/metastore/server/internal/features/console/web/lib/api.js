// Requests to the member. Bytes travel as base64 and 64-bit integers as decimal strings.
import { getToken } from "./token.js";

/**
 * @typedef {{authEnabled: boolean, user: string, admin: boolean, readOnly: boolean, mayWrite: boolean,
 *   hasLeader: boolean, readable?: {key: string, isPrefix: boolean}}} Session
 */

const TIMEOUT_MILLIS = 30_000;
const LOGOUT_ATTEMPTS = 4;
const NEEDS_LOGIN = /invalid auth token|user name is empty|revision of auth store is old/;
/** Either a JWT is outdated, or a change of users or roles has overtaken this one request. */
const OLD_REVISION = /revision of auth store is old/;

/** @type {() => void} */
let reportRejection;

export class RequestError extends Error {
  /** @param {number} status of the HTTP response; 0 if there was none */
  constructor(message = "The member did not respond.", status = 0) {
    super(message);
    /** True if the request certainly had no effect. A proxy reports its timeouts as 408, 499 or 5xx. */
    this.refused = status >= 400 && status < 499 && status !== 408;
    this.status = status;
  }
}

/** @param {unknown} error */
export const needsLogin = (error) => NEEDS_LOGIN.test(String(error));

/** @param {number} millis */
export const sleep = (millis) => new Promise((resolve) => setTimeout(resolve, millis));

/** @param {() => void} listener called when the member rejects the tab's token, or demands one */
export function onTokenRejected(listener) {
  reportRejection = listener;
}

/** @returns {never} */
export function noResponse() {
  throw new RequestError();
}

/**
 * Sends one request and throws the member's error message if it fails.
 * @param {string} path
 * @param {object} body
 * @param {Record<string, string>} extraHeaders
 */
export async function post(path, body, signal = AbortSignal.timeout(TIMEOUT_MILLIS), extraHeaders = {}) {
  const token = getToken();
  const headers = { "X-MetaStore-Console": "1", ...(token && { Authorization: token }), ...extraHeaders };
  const response = await fetch(path, { method: "POST", headers, body: JSON.stringify(body), signal }).catch(noResponse);
  if (response.ok) return response;
  const failure = await response.json().catch(() => ({}));
  throw new RequestError((failure.error ?? failure).message ?? `HTTP status ${response.status}`, response.status);
}

/**
 * Sends a request as the current login. Neither the request nor its response passes to a later login.
 * @param {string} path
 * @param {object} body
 */
export async function call(path, body, timeoutMillis = TIMEOUT_MILLIS) {
  const token = getToken();
  const isCurrent = () => token === getToken();
  const send = async () => (await post(path, body, AbortSignal.timeout(timeoutMillis))).json().catch(noResponse);
  try {
    const result = await send().catch((error) =>
      OLD_REVISION.test(String(error)) && isCurrent() ? send() : Promise.reject(error),
    );
    if (!isCurrent()) throw new RequestError("Your login has ended.");
    return result;
  } catch (error) {
    if (needsLogin(error) && isCurrent()) reportRejection();
    throw error;
  }
}

/** @param {string} name */
export function query(name, body = {}) {
  return call(`api/${name}`, body);
}

/**
 * Ends all console logins of the token's user. Returns a warning if they may still be valid.
 * @param {string} token
 */
export async function endToken(token) {
  for (let attempt = 1; ; attempt++) {
    try {
      const { ended } = await (await post("api/logout", {}, undefined, { Authorization: token })).json();
      return ended
        ? ""
        : "The browser has forgotten your token, but a JWT stays valid until it expires. So do your other logins.";
    } catch (error) {
      // A member accepts one logout per second for tokens that it no longer knows.
      if (!needsLogin(error) || attempt === LOGOUT_ATTEMPTS) {
        const { message } = /** @type {Error} */ (error);
        return `The browser has forgotten your token, but members may accept it until it expires. To end all your logins, log in and out again. ${message}`;
      }
      await sleep(1000);
    }
  }
}
