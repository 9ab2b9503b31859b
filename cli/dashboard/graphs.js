// SPDX-License-Identifier: Apache-2.0
// Shows the history of a deployment's services, or of the nodes, with marks for releases and faults.
import { chart } from "./chart.js";
import { h } from "./dom.js";
import { beginsFault, readEvents } from "./events.js";
import { gaps, loadOf } from "./load.js";
import { masked } from "./mask.js";
import { fetched, findDeployment, model, serviceNames } from "./model.js";
import { MINUTE, picker, range, rangeKey, refreshMs } from "./range.js";
import { read } from "./run.js";
import { bytes, clock, milliseconds, percent, rate } from "./words.js";

const LINES_MAX = 8; // the colours of page.css
const MARKS_LISTED = 6;

// A fault that keeps returning gets one mark every ten minutes.
function faultMarks(events) {
  const last = new Map();
  const kind = ({ what }) => what.split(": ")[0].replace(/\b\d+/g, "");
  return events.filter(beginsFault).filter((one) => !(one.time - last.get(kind(one)) < 10 * MINUTE) && last.set(kind(one), one.time))
    .map(({ time, what }) => ({ time, isFault: true, text: what.split(" | ")[0] }));
}

function marksOf(name) {
  const faults = model.conditions.filter((one) => one.is_fault && (name ? one.deployment === name : one.node));
  // events of nodes are listed for any deployment, so this name only keeps out the others
  const events = fetched("faults " + name, rangeKey() + faults.map((one) => one.key), (signal) => readEvents(name || "node", signal),
    Math.max(MINUTE, refreshMs()));
  const revisions = name && fetched("revisions " + name, findDeployment(name).revision, (signal) => read(["history", name], { signal }));
  return [...faultMarks((events.value || []).filter((one) => name || one.object.startsWith("node "))),
    ...(revisions?.value || []).map((one) => ({ time: Date.parse(one.time),
      text: "Revision " + one.number + " by " + one.author + (one.message ? ": " + one.message : "") }))];
}

// @order: the names that come first.
function charts(all, order, isNodes) {
  const peak = (name, field) => Math.max(0, ...all[name][field]);
  const names = [...new Set([...order, ...Object.keys(all).sort()])].filter((name) => Object.hasOwn(all, name));
  const linesOf = (field) => names.filter((name) => peak(name, field) > 0).sort((a, b) => peak(b, field) - peak(a, field))
    .slice(0, LINES_MAX).sort((a, b) => names.indexOf(a) - names.indexOf(b))
    .map((name, i) => ({ name, values: all[name][field], look: "c" + (names.length > LINES_MAX ? i : names.indexOf(name)) }));
  const [requests, slow] = [linesOf("requests"), linesOf("slow")];
  const errors = requests[0]?.values.map((_, i) => names.every((name) => all[name].errors[i] === null) ? null :
    names.reduce((sum, name) => sum + all[name].errors[i], 0));
  const suffix = names.length > LINES_MAX ? ", the " + LINES_MAX + " highest" : "";
  return [
    { title: "Requests per second" + suffix, say: rate, least: 1, empty: "No requests in this time",
      lines: errors ? [...requests, { name: "errors (5xx)", values: errors, look: "errors" }] : [] },
    { title: "Response time" + (slow.length > 1 ? ", 95th percentile" + suffix : ""), say: milliseconds, least: 2, empty: "No requests in this time",
      lines: slow.length === 1 ? [{ ...slow[0], name: "95th percentile" }, { name: "median", values: all[slow[0].name].median, look: "plain" }] : slow },
    { title: (isNodes ? "CPU, of all processors" : "CPU, of one processor") + suffix, say: percent, least: isNodes ? 10 : 2, lines: linesOf("cpu"),
      empty: names.length ? "No CPU time was used" : "Nothing was recorded in this time" },
    { title: "Memory" + suffix, say: bytes, least: 1024, lines: linesOf("memory"), empty: "Nothing was recorded in this time" }];
}

// @name: the deployment; without it, the nodes.
export function graphs(name) {
  const load = loadOf(name || "-");
  const { start, step, n } = load.value || {};
  const all = load.value?.[name ? "series" : "nodes"];
  const marks = marksOf(name).filter(({ time }) => time >= start && time <= start + n * step).sort((a, b) => b.time - a.time);
  const base = "#/" + (name || "-");
  return h("section", { key: "graphs", "aria-label": "Graphs" },
    h("div", { key: "bar", class: "bar" }, picker(), range.last ? h("small", { class: "wide-only" }, "Drag across a graph to zoom in.") :
      [name && h("a", { href: base + "/logs" }, "Logs of this time"), h("a", { href: base + "/events" }, "Events of this time")]),
    gaps(load), h("div", { key: "charts", class: "charts" },
      all && charts(all, serviceNames(name), !name).map((one) => chart(one, load.value, marks))),
    marks.length > 0 && h("ul", { key: "marks", class: "marks", "aria-label": "Releases and faults" }, marks.slice(0, MARKS_LISTED).map((one) =>
      h("li", { class: one.isFault && "fault" }, h("time", null, clock(one.time)), h("span", null, masked(one.text)))),
    marks.length > MARKS_LISTED && h("li", { class: "more" }, h("a", { href: base + "/events" }, marks.length - MARKS_LISTED + " earlier ones"))));
}
