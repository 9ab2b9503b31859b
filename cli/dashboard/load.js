// SPDX-License-Identifier: Apache-2.0
// Reads the history of the load (load.h), and draws its last hour as sparklines.
import { h } from "./dom.js";
import { fetched, model } from "./model.js";
import { HOUR, MINUTE, bounds, rangeKey, refreshMs } from "./range.js";
import { get } from "./run.js";

const STEPS = [1, 2, 5, 10, 30, 60].map((n) => n * MINUTE);

async function readLoad(what, [from, to], step, signal) {
  const start = from - from % step;
  const n = Math.ceil((to - start) / step);
  return { start, step, n, ...await get("load?" + [start, step, n, what].join("/"), signal) };
}

// The services of deployment @what, or for "-" the nodes, during the chosen range.  Only a day is kept by the minute.
export function loadOf(what) {
  const [from, to] = bounds();
  const step = STEPS.find((ms) => (to - from) / ms <= 360 && (ms >= 10 * MINUTE || Date.now() - from < 24.5 * HOUR)) || HOUR;
  return fetched("load " + what, rangeKey(), (signal) => readLoad(what, [from, to], step, signal), refreshMs());
}

// All deployments and nodes during the last hour.
export function recentLoad() {
  const isLarge = model.services.length > 100;
  return fetched("load", "", (signal) => readLoad("", [Date.now() - HOUR, Date.now()], (isLarge ? 3 : 2) * MINUTE, signal),
    isLarge ? 28000 : 8000);
}

// The current step may have no sample yet.
export const latest = (values) => values.at(-1) ?? values.at(-2) ?? null;

// An SVG path through @values, in a box of their number by 100.  A value without neighbours is a dash.
export const pathOf = (values, top) => values.map((value, i) => {
  const [isFirst, isLast] = [i - 1, i + 1].map((k) => (values[k] ?? null) === null);
  const y = " " + (100 - 100 * value / top).toFixed(1);
  return value === null ? "" : isFirst && isLast ? "M" + i + y + "h1" : (isFirst ? "M" : "L") + (i + 0.5) + y;
}).join("");

// The area below the same path.
export const areaOf = (values, top) => pathOf(values, top).replace(/M([\d.]+)[^M]*/g, "$&V100H$1Z");

// The latest value with its graph.  @least: the minimum upper bound of the y axis.
export function sparkline(values, least, say, isBad) {
  if (!values?.some((value) => value !== null)) return h("span", { class: "muted" }, "–");
  const now = latest(values);
  const top = Math.max(least, ...values) * 1.1;
  return h("span", { class: isBad && now > 0 ? "load bad" : "load" },
    h("svg", { viewBox: "0 0 " + values.length + " 100", "aria-hidden": "true", preserveAspectRatio: "none" },
      h("path", { class: "area", d: areaOf(values, top) }), h("path", { d: pathOf(values, top) })), h("span", null, now === null ? "–" : say(now)));
}

// Says which part of the history is missing.
export function gaps({ value, error }) {
  const { "": general = error, ...nodes } = value?.problems || {};
  const names = Object.keys(nodes).sort();
  return [general && h("p", { key: "general", class: "notice", role: "status" }, "The graphs may be incomplete: " + general.replace(/\.?$/, ".")),
    names.length > 0 && h("p", { key: "nodes", class: "notice", role: "status" }, "The graphs lack what " + names.join(", ") + " recorded (" +
      nodes[names[0]].replace(/^is /, "").split(":")[0] + "). They show the containers and requests of the other nodes.")];
}
