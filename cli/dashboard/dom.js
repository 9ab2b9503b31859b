// SPDX-License-Identifier: Apache-2.0
// A minimal virtual DOM.  It patches only the differences, so that focus, selection and scroll
// position survive.  Text is never interpreted as HTML, and its control characters are replaced.

const SVG = "http://www.w3.org/2000/svg";
const SVG_TAGS = new Set(["svg", "path", "line", "rect", "text", "g"]);
const PROPERTIES = ["value", "checked", "selected"]; // their attributes are only the defaults of a control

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
    if (name === "key" || name === "own" || PROPERTIES.includes(name) || before[name] === value) continue;
    if (name.startsWith("on")) element[name] = value || null;
    else if (value === undefined || value === null || value === false) element.removeAttribute(name);
    else element.setAttribute(name, value === true ? "" : value);
  }
  for (const name of PROPERTIES) if (name in attributes && element[name] !== attributes[name]) element[name] = attributes[name];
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
  const keys = new Set(nodes.map((node) => node.attributes?.key));
  for (const child of [...parent.children]) {
    const key = child.described?.key;
    if (key !== undefined && keys.has(key)) keyed.set(key, child);
    else if (key !== undefined) child.remove(); // first, or its siblings would move and lose their scroll position
  }
  let at = parent.firstChild;
  for (const node of nodes) {
    if (typeof node !== "object") {
      at = patchText(parent, at, printable(String(node)));
      continue;
    }
    let element = fits(at, node) ? at : keyed.get(node.attributes.key);
    const isNew = !fits(element, node);
    keyed.delete(node.attributes.key);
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

// A labelled control for @values[@name]; @changed is called after each input.  @options: those of an input element,
// and hint; rows, for a text area; choices, as [value, label], for a list.
export function field(label, values, name, changed, { hint, choices, ...options } = {}) {
  const property = options.type === "checkbox" ? "checked" : "value";
  const oninput = (event) => {
    values[name] = event.target[property];
    changed();
  };
  const control = choices ? h("select", { onchange: oninput, ...options }, choices.map(([value, text]) =>
    h("option", { key: value, value, selected: value === values[name] }, text))) :
    h(options.rows ? "textarea" : "input", { oninput, spellcheck: "false", autocapitalize: "off", autocomplete: "off", ...options,
      [property]: values[name] ?? (property === "value" && ""), ...options.rows && { own: () => {} } });
  const title = h("span", null, label);
  return h("div", { key: name, class: property === "checked" ? "field check" : "field" },
    h("label", null, property === "checked" ? [control, title] : [title, control]), hint && h("small", null, hint));
}

// Buttons of which those with @isOn(value) are pressed.  @choices: [value, label].
export const toggles = (title, choices, isOn, choose) => h("div", { key: title, class: "toggles", role: "group", "aria-label": title },
  choices.map(([value, label]) => button(label, () => choose(value), { key: value, "aria-pressed": String(isOn(value)) })));

// A bar of controls.  A phone shows only @first, and @others on request.  @view keeps that choice.
export const controls = (view, changed, first, ...others) => h("div", { key: "bar", class: "bar options" }, first,
  button("Options", () => { view.hasOptions = !view.hasOptions; changed(); },
    { key: "options", class: "narrow-only", "aria-expanded": String(Boolean(view.hasOptions)) }), others);

// Renders what model.js has fetched with @draw, or says why it is missing.
export const whenRead = ({ value, error }, draw) => [error && h("p", { key: "error", class: "notice bad", role: "alert" }, error),
  value !== undefined ? draw(value) : !error && h("p", { key: "reading", class: "muted", role: "status" }, "Reading …")];

export const wide = (content) => ({ class: "wide-only", content });
export const actions = (...content) => ({ class: "actions", content: h("span", { class: "buttons" }, content) });
export const ACTIONS = { class: "actions", content: h("span", { class: "unseen" }, "Actions") };

// A table whose rows are lists of cells; a cell is content, or {class, content}.  A row with a heading instead of
// cells spans all columns.  With the @look "cards", a phone shows each row as a card.
export function table(caption, titles, rows, look) {
  const cell = (tag, one, more) => one?.content === undefined ? h(tag, more, one) :
    h(tag, { ...more, class: one.class }, one.content);
  const labelled = (one, i) => look === "cards" && { class: one === "–" && "wide-only", "data-title": typeof titles[i] === "string" && titles[i] };
  const name = (one) => h("th", { scope: "row" }, h("div", null, // wrap domains at their dots
    typeof one === "string" ? one.split(/(?<=\.)/).flatMap((part) => [part, h("wbr")]) : one));
  return h("div", { key: caption, class: "wide" }, h("table", { "aria-label": caption, class: look },
    h("thead", null, h("tr", null, titles.map((title) => cell("th", title, { scope: "col" })))),
    h("tbody", null, rows.map(({ key, cells, heading }) => h("tr", { key, class: heading && "heading" },
      heading ? h("th", { colspan: titles.length }, heading) : cells.map((one, i) => i ? cell("td", one, labelled(one, i)) : name(one)))))));
}
