// SPDX-License-Identifier: Apache-2.0
// Shows the history of a deployment's services, or of the nodes.
import { chart } from "./chart.js";
import { h } from "./dom.js";
import { gaps, loadOf } from "./load.js";
import { grouped, markList, marksOf } from "./marks.js";
import { serviceNames, servicesOf } from "./model.js";
import { picker, range } from "./range.js";
import { bytes, milliseconds, percent, rate } from "./words.js";

const LINES_MAX = 8; // the colours of page.css
const STEPS_MIN = 10;
const JOBS = "all jobs";

const mapValues = (object, change) => Object.fromEntries(Object.entries(object).map(([key, value]) => [key, change(value, key)]));

// @load without the time before its first sample.
function fitted({ start, step, n }, all) {
  const firsts = Object.values(all).map((one) => one.requests.findIndex((value) => value !== null)).filter((i) => i >= 0);
  const skip = range.isDefault ? Math.max(0, Math.min(n - STEPS_MIN, ...firsts.map((i) => i - 1))) : 0;
  return { start: start + skip * step, step, n: n - skip, all: mapValues(all, (one) => mapValues(one, (values) => values.slice(skip))) };
}

// The jobs of deployment @name share one line.  The marks say which one ran.
function withJobsSummed(all, name) {
  const jobs = servicesOf(name).filter((one) => one.is_job && Object.hasOwn(all, one.service)).map((one) => one.service);
  const sum = (field, i) => jobs.reduce((total, job) => total + all[job][field][i], 0) || null;
  return !jobs.length ? all : { ...Object.fromEntries(Object.entries(all).filter(([service]) => !jobs.includes(service))),
    [JOBS]: mapValues(all[jobs[0]], (values, field) => values.map((_, i) => sum(field, i))) };
}

// @order: the names that come first.
function charts(all, order, isNodes) {
  const peak = (name, field) => Math.max(0, ...all[name][field]);
  const names = [...new Set([...order, ...Object.keys(all).sort()])].filter((name) => Object.hasOwn(all, name));
  const linesOf = (field) => names.filter((name) => peak(name, field) > 0).sort((a, b) => peak(b, field) - peak(a, field))
    .slice(0, LINES_MAX).sort((a, b) => names.indexOf(a) - names.indexOf(b))
    .map((name, i) => ({ name, values: all[name][field], look: name === JOBS ? "plain" : "c" + (names.length > LINES_MAX ? i : names.indexOf(name)) }));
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
  const shown = load.value && fitted(load.value, name ? withJobsSummed(load.value.series, name) : load.value.nodes);
  const { start, step, n, all } = shown || {};
  const marks = marksOf(name).filter(({ time }) => time >= start && time <= start + n * step);
  const groups = grouped(marks, n * step);
  const base = "#/" + (name || "-");
  return h("section", { key: "graphs", "aria-label": "Graphs" },
    h("div", { key: "bar", class: "bar" }, picker("Auto"), range.last ? h("small", { class: "wide-only" }, "Drag across a graph to zoom in.") :
      [name && h("a", { href: base + "/logs" }, "Logs of this time"), h("a", { href: base + "/events" }, "Events of this time")]),
    gaps(load), h("div", { key: "charts", class: "charts" },
      all && charts(all, serviceNames(name), !name).map((one) => chart(one, shown, groups))), markList(marks, name));
}
