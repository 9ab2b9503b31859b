// SPDX-License-Identifier: Apache-2.0
// Draws line charts with axes, a legend and marks.  The charts of a page share one cursor; dragging chooses a range.
import { h } from "./dom.js";
import { areaOf, latest, pathOf } from "./load.js";
import { masked } from "./mask.js";
import { redraw } from "./model.js";
import { HOUR, MINUTE, choose } from "./range.js";
import { bytes, clock, day, hour } from "./words.js";

const TICKS = [1, 2, 5, 10, 15, 30, 60, 120, 240, 360, 720, 1440, 2880].map((n) => n * MINUTE);

let cursor = null; // the step that the user points at
let anchor = null; // the step where dragging began

// A round upper bound whose half is round too.
function topOf(most, say) {
  const unit = say === bytes ? 1024 ** Math.floor(Math.log2(most * 1.3) / 10) : 1;
  const power = 10 ** Math.floor(Math.log10(most / unit)) * unit;
  return [1, 2, 3, 4, 6, 8, 10].find((n) => n * power * 1.02 >= most) * power;
}

function timeAxis({ start, step, n }, x) {
  const tick = TICKS.find((ms) => n * step / ms <= 7.5) || TICKS.at(-1);
  const zone = new Date(start).getTimezoneOffset() * MINUTE;
  const ticks = [];
  for (let time = Math.ceil((start - zone) / tick) * tick + zone; time < start + n * step * 0.98; time += tick)
    ticks.push(h("line", { class: "grid", x1: x(time), x2: x(time), y1: "100%", y2: "103%" }),
      h("text", { x: x(time), y: "100%", dy: 18, "text-anchor": "middle", class: ticks.length % 4 > 0 && "wide-only" },
        tick >= 24 * HOUR || hour(time) === "00:00" ? day(time + HOUR) : hour(time)));
  return ticks;
}

function point(step) {
  if (step === cursor) return;
  cursor = step;
  redraw();
}

function controls({ start, step, n }) {
  const within = (i) => Math.max(0, Math.min(n - 1, i));
  const stepAt = (event) => {
    const box = event.currentTarget.getBoundingClientRect();
    return within(Math.floor((event.clientX - box.left) / box.width * n));
  };
  const zoom = (first, last) => {
    cursor = anchor = null;
    choose({ from: start + first * step, to: start + (last + 1) * step });
  };
  const leave = () => {
    anchor = null;
    point(null);
  };
  return { onblur: leave, onpointercancel: leave, onpointermove: (event) => point(stepAt(event)),
    onpointerleave: (event) => { if (event.pointerType === "mouse") leave(); },
    onpointerdown: (event) => {
      if (event.button) return;
      event.currentTarget.setPointerCapture(event.pointerId);
      point(anchor = stepAt(event));
    },
    onpointerup: () => {
      if (anchor !== null && cursor !== null && Math.abs(cursor - anchor) >= 3) zoom(Math.min(anchor, cursor), Math.max(anchor, cursor));
      anchor = null;
    },
    onkeydown: (event) => {
      const move = { ArrowLeft: -1, ArrowRight: 1, PageUp: -10, PageDown: 10, Home: -n, End: n }[event.key];
      const reach = Math.max(3, Math.round(n / 12));
      if (move) point(within((cursor ?? n) + move));
      else if (event.key === "Enter" && cursor !== null) zoom(within(cursor - reach), within(cursor + reach));
      else return;
      event.preventDefault();
    } };
}

const SYMBOLS = { fault: "■", failure: "■", release: "▼", planned: "◆" }; // as in page.css

const mark = ({ kind, marks }, x) => h("g", { class: "mark " + kind }, kind === "job" ? h("line", { x1: x, x2: x, y1: "100%", y2: "100%" }) : [
  h("line", { x1: x, x2: x, y1: 0, y2: "100%" }), h("text", { x, y: -3, "text-anchor": "middle" }, SYMBOLS[kind]),
  marks.length > 1 && h("text", { x, y: -3, dx: 5 }, "×" + marks.length)]);

// @load: {start, step, n}.  @lines: {name, values, look}.  @marks: groups of marks.js.  @least: the minimum upper bound.
export function chart({ title, lines, say, least, empty }, load, marks) {
  const { start, step, n } = load;
  const x = (time) => (100 * (time - start) / (n * step)).toFixed(2) + "%";
  const top = topOf(Math.max(least, ...lines.flatMap((one) => one.values)), say);
  const at = cursor !== null && cursor < n ? cursor : null;
  const value = ({ values }) => at === null ? latest(values) : values[at];
  const pointed = marks.filter(({ time }) => Math.abs((time - start) / step - at - 0.5) <= Math.max(0.5, n / 80)).flatMap((group) => group.marks).slice(0, 3);
  const middle = x(start + (at + 0.5) * step);
  return h("figure", { key: title, class: "chart", "aria-label": title },
    h("figcaption", null, h("h3", null, title), h("small", null, at !== null && [clock(start + at * step), pointed.map((one) => [" · ", masked(one.object + " " + one.what)])])),
    h("div", { class: "plot", tabindex: "0", role: "group", "aria-label": title + ". The arrow keys choose a time, and Enter zooms in.", ...controls(load) },
      h("svg", { "aria-hidden": "true" },
        h("g", null, [0, 0.5, 1].map((share) => [h("line", { class: "grid", x1: 0, x2: "100%", y1: 100 * share + "%", y2: 100 * share + "%" }),
          lines.length > 0 && h("text", { x: -8, y: 100 * share + "%", dy: 4, "text-anchor": "end" }, share === 1 ? "0" : say(top * (1 - share)))])),
        h("g", null, timeAxis(load, x)),
        h("g", null, marks.filter(({ time }) => lines.length > 0 && time >= start - step).map((group) => mark(group, x(Math.max(start, group.time))))),
        h("svg", { viewBox: "0 0 " + n + " 100", preserveAspectRatio: "none" },
          lines.length <= 2 && lines.slice(0, 1).map((one) => h("path", { class: "area " + one.look, d: areaOf(one.values, top) })),
          lines.toReversed().map((one) => h("path", { class: one.look, d: pathOf(one.values, top) }))),
        !lines.length && h("text", { x: "50%", y: "35%", "text-anchor": "middle", class: "empty" }, empty),
        at !== null && anchor !== null && h("rect", { x: x(start + Math.min(anchor, at) * step), height: "100%",
          width: x(start + (Math.abs(at - anchor) + 1) * step) }),
        at !== null && h("line", { class: "cursor", x1: middle, x2: middle, y1: 0, y2: "100%" }))),
    h("ul", { class: "legend" }, lines.map((one) => h("li", { class: one.look }, one.name, " ", h("b", null, value(one) === null ? "–" : say(value(one)))))));
}
