// Views describe elements with `h`, and `render` changes only what differs. Focus, typing and
// scrolling therefore survive a refresh. Strings always become text nodes, never markup.

export class Tag {
  /** @param {string} name @param {Attributes} attributes @param {Child} children */
  constructor(name, attributes, children) {
    this.name = name;
    this.attributes = attributes;
    this.children = children;
  }
}

/**
 * Describes an element. The attribute `key` identifies an item of a list.
 * @param {string} selector The name and classes, as in `td.num.wide`.
 * @param {Attributes | Child} [first]
 * @param {Child[]} children
 * @returns {Tag}
 */
export function h(selector, first, ...children) {
  const [name, ...classes] = selector.split('.');
  const own = { class: classes.join(' ').trim() || undefined };
  return !first || typeof first !== 'object' || first instanceof Tag || Array.isArray(first)
    ? new Tag(name, own, [first, ...children])
    : new Tag(name, { ...own, ...first }, children);
}

/** @type {WeakMap<Element, Map<string, Element | Text>>} */
const childrenOf = new WeakMap();
/** @type {WeakMap<Element, Attributes>} */
const attributesOf = new WeakMap();

/**
 * Names each child by its key or place. An absent child keeps its place.
 * @param {Child} child @param {string} place @param {Map<string, Tag | string>} found
 */
function flatten(child, place, found) {
  if (Array.isArray(child)) {
    child.forEach((item, i) => flatten(item, `${place}.${i}`, found));
  } else if (child instanceof Tag) {
    const key = `${child.name} ${child.attributes.key ?? place}`;
    found.set(found.has(key) ? key + place : key, child);
  } else if (child || child === 0) {
    found.set(place, String(child));
  }
  return found;
}

/** @param {Tag | string} child */
function create(child) {
  if (typeof child === 'string') return new Text(child);
  return ['svg', 'use', 'path'].includes(child.name)
    ? document.createElementNS('http://www.w3.org/2000/svg', child.name)
    : document.createElement(child.name);
}

/** @param {Element} element @param {Tag} tag */
function update(element, { attributes, children }) {
  render(element, children);
  const before = attributesOf.get(element) ?? {};
  attributesOf.set(element, attributes);
  for (const name of Object.keys({ ...before, ...attributes })) {
    const value = attributes[name];
    if (name === 'key' || value === before[name]) continue;
    if (name.startsWith('on')) {
      Reflect.set(element, name, value ?? null);
    } else if (name === 'value') {
      if (!element.hasAttribute('data-typing')) Reflect.set(element, name, value ?? '');
    } else if (value === undefined || value === false) {
      element.removeAttribute(name);
    } else {
      element.setAttribute(name, String(value));
    }
  }
}

/** @param {Element} parent @param {Child} children */
export function render(parent, children) {
  const wanted = flatten(children, '', new Map());
  /** @type {Map<string, Element | Text>} */
  const nodes = childrenOf.get(parent) ?? new Map();
  childrenOf.set(parent, nodes);
  for (const [key, node] of nodes) {
    if (wanted.has(key)) continue;
    node.remove();
    nodes.delete(key);
  }
  let next = parent.firstChild;
  for (const [key, child] of wanted) {
    const node = nodes.get(key) ?? create(child);
    nodes.set(key, node);
    if (typeof child !== 'string') update(/** @type {Element} */ (node), child);
    else if (node.textContent !== child) node.textContent = child;
    if (node === next) next = node.nextSibling;
    else parent.insertBefore(node, next);
  }
}

/** @param {string} selector @returns {HTMLElement | null} */
export const find = (selector) => document.querySelector(selector);

/** @param {Event} event */
export const inputOf = (event) => /** @type {HTMLInputElement} */ (event.target);

/** Returns a form's trimmed values. @param {EventTarget | null} form */
export function valuesOf(form) {
  const entries = form instanceof HTMLFormElement ? [...new FormData(form)] : [];
  return Object.fromEntries(entries.map(([name, value]) => [name, String(value).trim()]));
}
