// SPDX-License-Identifier: Apache-2.0
// Hides values that look like passwords until they are clicked.  This protects against onlookers and screenshots; the
// browser has the values.
import { h, printable } from "./dom.js";

const KEY = "(?:api|access|private|secret|auth|app|master|encryption|license)[_-]?key|_key";
const NAME = "(?:pass(?:word|wd|phrase)?|pwd|secret|token|credentials?|salt|" + KEY + ")(?:_(?:base|id|hash))?";
const BARE = String.raw`[^\s"'\[{|>]`; // starts a value without quotes

// Each has two groups: what precedes the value, and the value.
const PATTERNS = [
  String.raw`(:\/\/[^\s:\/@]{0,100}:)([^\s\/]{1,200})(?=@)`,
  String.raw`(\b(?:Bearer|Basic) )([\w.~+\/=-]{16,})`,
  String.raw`(--(?:password|requirepass|token|secret)["',]* {1,3}["']?)([^\s"',\]]+)`,
  String.raw`(${NAME}["']? ?[:=] {0,3}")([^"\n]+)`,
  String.raw`(${NAME}["']? ?[:=] {0,3}')([^'\n]+)`,
  String.raw`(^[ +-]{2,40}\w{0,64}${NAME}(?:: |=))(${BARE}.*)`, // in YAML, it may have spaces
  String.raw`(${NAME}(?<!environment\.\w{1,80})["']?(?:: {0,3}| ?= ?))(${BARE}[^\s"']*)`, // not the path in an error
];
const SECRET = new RegExp(PATTERNS.join("|"), "gim");

// Returns the [start, end] of each such value in @text.
export function findSecrets(text) {
  return [...text.matchAll(SECRET)].map((found) => {
    const end = found.index + found[0].length;
    return [end - found.findLast(Boolean).length, end];
  });
}

export function secretElement(value) {
  const element = document.createElement("span");
  const button = Object.assign(document.createElement("button"), { type: "button", className: "secret", textContent: "••••••" });
  button.setAttribute("aria-label", "Show the hidden value");
  button.addEventListener("click", (event) => {
    event.preventDefault();
    element.tabIndex = -1;
    element.textContent = printable(value);
    element.focus({ preventScroll: true });
  });
  element.append(button);
  return element;
}

export const secret = (value, at = 0) => h("span", { key: at + value, own: (parent) => parent.append(secretElement(value)) });

// Renders @text with a button in the place of each such value.
export function masked(text) {
  let at = 0;
  const parts = findSecrets(text).map(([start, end]) => [text.slice(at, start), secret(text.slice(start, at = end), start)]);
  return [parts, text.slice(at)];
}

// An editor cannot contain buttons, so there a numbered placeholder stands for each value.
const PLACEHOLDER = /•••(\d+)•••/g;

// Returns @text with placeholders, and appends their values to @values.
export function conceal(text, values) {
  let at = 0;
  const hide = (value) => "•••" + values.push(value) + "•••";
  return findSecrets(text).map(([start, end]) => text.slice(at, start).replace(PLACEHOLDER, hide) + hide(text.slice(start, at = end))).join("") +
    text.slice(at).replace(PLACEHOLDER, hide);
}

export const reveal = (text, values) => text.replace(PLACEHOLDER, (whole, number) => values[number - 1] ?? whole);

// Has an edit left a part of a placeholder in @text?  Applying it would overwrite the password.
export const hasBrokenPlaceholder = (text, values) =>
  /••|•\d|\d•/.test(text.replace(PLACEHOLDER, (whole, number) => values[number - 1] ? "" : whole));
