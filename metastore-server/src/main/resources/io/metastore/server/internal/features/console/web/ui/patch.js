// Updates the page in place. A replaced node would lose its selection, focus and scroll position.

/**
 * Sets the children, and leaves those in place that keep their order.
 * @param {Node} parent
 * @param {Node[]} children
 */
export function setChildren(parent, children) {
  const kept = new Set(children);
  for (const child of Array.from(parent.childNodes)) if (!kept.has(child)) child.remove();
  /** @type {Node | null} */
  let next = parent.firstChild;
  for (const child of children) {
    if (child === next) next = child.nextSibling;
    else parent.insertBefore(child, next);
  }
}

/**
 * Makes a node look like a newer one of the same kind. A kept button keeps its action, so an action may depend only on
 * the button's label and value.
 * @param {Node} node
 * @param {Node} newer
 */
export function patch(node, newer) {
  if (node.isEqualNode(newer)) return;
  if (!(node instanceof Element && newer instanceof Element)) {
    node.nodeValue = newer.nodeValue;
    return;
  }
  for (const name of node.getAttributeNames()) if (!newer.hasAttribute(name)) node.removeAttribute(name);
  for (const { name, value } of newer.attributes) if (node.getAttribute(name) !== value) node.setAttribute(name, value);
  const unused = Array.from(node.childNodes, (child) => ({ child, identity: identityOf(child) }));
  const children = Array.from(newer.childNodes, (wanted) => {
    const identity = identityOf(wanted);
    const index = unused.findIndex((old) => old.identity === identity);
    if (index < 0) return wanted;
    const [{ child }] = unused.splice(index, 1);
    patch(child, wanted);
    return child;
  });
  setChildren(node, children);
}

/** @param {Node} node */
function identityOf(node) {
  if (node instanceof HTMLButtonElement) return `button ${node.value} ${node.textContent}`;
  if (node instanceof HTMLTableRowElement) return `row ${node.firstChild?.textContent}`;
  return node instanceof Element ? `${node.nodeName} ${node.getAttribute("class")}` : node.nodeName;
}
