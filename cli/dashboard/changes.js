// SPDX-License-Identifier: Apache-2.0
// Shows the differences between the files of two revisions.
import { open } from "./actions.js";
import { h, show } from "./dom.js";
import { masked } from "./mask.js";
import { explain, get } from "./run.js";

const LINES_MAX = 3000;

const fetchFiles = (name, number) => get("revision?" + name + "/" + number, undefined, "Revision " + number + " is not available.");

// Returns the diff as [sign, text] lines, using the longest common subsequence.
export function difference(before, after) {
  const [a, b] = [before, after].map((text) => text.trimEnd().split("\n").slice(0, LINES_MAX));
  const width = b.length + 1;
  const common = new Uint16Array((a.length + 1) * width);
  for (let i = a.length - 1; i >= 0; i--)
    for (let k = b.length - 1; k >= 0; k--)
      common[i * width + k] = a[i] === b[k] ? common[(i + 1) * width + k + 1] + 1 :
        Math.max(common[(i + 1) * width + k], common[i * width + k + 1]);
  const out = [];
  for (let i = 0, k = 0; i < a.length || k < b.length;) {
    if (i < a.length && k < b.length && a[i] === b[k]) out.push([" ", a[i++], k++]);
    else if (k === b.length || (i < a.length && common[(i + 1) * width + k] >= common[i * width + k + 1])) out.push(["-", a[i++]]);
    else out.push(["+", b[k++]]);
  }
  return out;
}

// Shows changed lines with two lines of context.
function draw(title, lines) {
  const near = (at) => lines.slice(Math.max(0, at - 2), at + 3).some(([sign]) => sign !== " ");
  const shown = lines.filter((one, at) => near(at));
  return [h("h3", null, title), shown.length ? h("pre", { class: "output", tabindex: "0", "aria-label": title }, shown.map(([sign, text]) =>
    h(sign === "+" ? "ins" : sign === "-" ? "del" : "span", null, masked(sign + " " + text + "\n")))) : h("p", null, "No change.")];
}

export function changes(name, from, to) {
  open(name + ": revision " + from + " to " + to, async ({ body, close }) => {
    const end = h("div", { class: "buttons" }, h("button", { type: "button", class: "main", onclick: close, autofocus: true }, "Close"));
    show(body, h("p", { role: "status" }, "Reading …"), end);
    try {
      const [before, after] = await Promise.all([fetchFiles(name, from), fetchFiles(name, to)]);
      show(body, draw("compose.yaml", difference(before.compose, after.compose)), draw("jaco.yaml", difference(before.jaco, after.jaco)), end);
    } catch (error) {
      show(body, h("p", { class: "bad", role: "alert" }, explain(error)), end);
    }
  });
}
