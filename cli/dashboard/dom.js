// SPDX-License-Identifier: Apache-2.0
// A minimal virtual DOM.  It patches only the differences, so that focus, selection and scroll
// position survive.  Text is never interpreted as HTML, and its control characters are replaced.

const SVG = "http://www.w3.org/2000/svg";
const SVG_TAGS = new Set(["svg", "path"]);

// as in libjaco/base/control.h, except for tabs and line ends
const CONTROLS = /[\0-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/g;

// Text from a container cannot reverse or hide the text around it.
export const printable = (text) => text.replace(CONTROLS, "\ufffd");

const isShown = (node) => node !== null && node !== undefined && node !== false && node !== "";

// Creates a virtual element.  Attributes: "key" identifies it among its siblings; "on..." are handlers; "own" is
// called once with the new element, whose content is never patched.
export function h(tag, attributes, ...children) {
  return { tag, attributes: attributes || {}, children: children.flat(9).filter(isShown) };
}

function setAttributes(element, attributes) {
  const before = element.described || {};
  for (const name of Object.keys({ ...before, ...attributes })) {
    const value = attributes[name];
    if (name === "key" || name === "own" || before[name] === value) continue;
    if (name.startsWith("on")) element[name] = value || null;
    else if (value === undefined || value === null || value === false) element.removeAttribute(name);
    else element.setAttribute(name, value === true ? "" : value);
  }
  element.described = attributes;
}

function make(node) {
  return SVG_TAGS.has(node.tag) ? document.createElementNS(SVG, node.tag) : document.createElement(node.tag);
}

function fits(element, node) {
  return element && element.localName === node.tag && (element.described || {}).key === node.attributes.key;
}

function patchText(parent, at, text) {
  if (at && at.nodeType === Node.TEXT_NODE) {
    if (at.data !== text) at.data = text;
    return at.nextSibling;
  }
  parent.insertBefore(document.createTextNode(text), at);
  return at;
}

function patch(parent, nodes) {
  const keyed = new Map();
  for (const child of parent.children) if (child.described?.key !== undefined) keyed.set(child.described.key, child);
  let at = parent.firstChild;
  for (const node of nodes) {
    if (typeof node !== "object") {
      at = patchText(parent, at, printable(String(node)));
      continue;
    }
    let element = fits(at, node) ? at : keyed.get(node.attributes.key);
    const isNew = !fits(element, node);
    if (isNew) element = make(node);
    if (element === at) at = at.nextSibling;
    else parent.insertBefore(element, at);
    setAttributes(element, node.attributes);
    if (!node.attributes.own) patch(element, node.children);
    else if (isNew) node.attributes.own(element);
  }
  while (at) {
    const next = at.nextSibling;
    at.remove();
    at = next;
  }
}

// Replace the content of @parent with @nodes.  If the focused element disappears, focus moves to #main.
export function show(parent, ...nodes) {
  const focused = document.activeElement;
  patch(parent, nodes.flat(9).filter(isShown));
  if (focused !== document.activeElement)
    (focused?.isConnected ? focused : document.getElementById("main"))?.focus({ preventScroll: true });
}

export const button = (label, onclick, more) => h("button", { type: "button", onclick, ...more }, label);

// A table whose rows are lists of cells; a cell is content, or {class, content}.
export function table(caption, titles, rows) {
  const cell = (tag, one, more) => one?.content === undefined ? h(tag, more, one) :
    h(tag, { ...more, class: one.class }, one.content);
  const name = (one) => h("th", { scope: "row" }, h("div", null, // wrap domains at their dots
    typeof one === "string" ? one.split(/(?<=\.)/).flatMap((part) => [part, h("wbr")]) : one));
  return h("div", { class: "wide" }, h("table", { "aria-label": caption },
    h("thead", null, h("tr", null, titles.map((title) => cell("th", title, { scope: "col" })))),
    h("tbody", null, rows.map(({ key, cells }) => h("tr", { key },
      cells.map((one, i) => i ? cell("td", one) : name(one)))))));
}
