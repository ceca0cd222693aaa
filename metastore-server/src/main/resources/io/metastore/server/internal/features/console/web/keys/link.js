/** @import { Bytes } from "../lib/bytes.js" */
import { escapeName } from "../lib/bytes.js";
import { hexId } from "../lib/format.js";
import { code, h } from "../ui/dom.js";

/** @param {Bytes} key */
export const keyUrl = (key, page = "keys") => `#${page}?${new URLSearchParams({ key: escapeName(key) })}`;

/** @param {Bytes} key */
export const keyLink = (key) => h("a", { href: keyUrl(key) }, code(escapeName(key)));

/** @param {string} id */
export const leaseLink = (id) => h("a", { href: `#leases?id=${hexId(id)}` }, code(hexId(id)));
