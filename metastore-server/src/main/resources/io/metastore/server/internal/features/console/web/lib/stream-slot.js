// A browser opens only six HTTP/1.1 connections to a member, for all tabs together. So only a few tabs may keep one.
// Web Locks would need HTTPS. Two tabs that claim one slot at once notice it at their next renewal.

const SLOTS = [0, 1, 2].map((slot) => `metastore-stream-${slot}`);
const RENEWAL_MILLIS = 1000;
const EXPIRY_MILLIS = 5000;
const tab = String(Math.random());

addEventListener("pagehide", () => {
  for (const name of SLOTS) if (localStorage.getItem(name)?.startsWith(`${tab} `)) localStorage.removeItem(name);
});

/** Whether this tab may keep a stream open. The right lapses unless it is claimed again every few seconds. */
export function claimStreamSlot() {
  const [page] = /** @type {PerformanceResourceTiming[]} */ (performance.getEntriesByType("navigation"));
  if (/^h[23]/.test(page?.nextHopProtocol)) return true;
  const slots = SLOTS.map((name) => {
    const [owner, time = 0] = localStorage.getItem(name)?.split(" ") ?? [];
    return { name, owner, age: Math.abs(Date.now() - Number(time)) };
  });
  const slot = slots.find(({ owner }) => owner === tab) ?? slots.find(({ age }) => age > EXPIRY_MILLIS);
  if (slot && slot.age > RENEWAL_MILLIS) localStorage.setItem(slot.name, `${tab} ${Date.now()}`);
  return !!slot;
}
