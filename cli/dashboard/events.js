// SPDX-License-Identifier: Apache-2.0
// Shows what `jaco events` has recorded, together with the changes in the audit log.
import { field, h, table, toggles, whenRead } from "./dom.js";
import { masked } from "./mask.js";
import { fetched, model, redraw } from "./model.js";
import { problems } from "./problems.js";
import { bounds, picker, range, rangeKey, refreshMs, since, until } from "./range.js";
import { readLines } from "./run.js";
import { clock } from "./words.js";

const ROWS_MAX = 300;
const FAULT = /^(cluster|\w+ \S+) fault$/; // the object of such an event (faults.h)

const view = { kind: "all", search: "" };

export const beginsFault = ({ object, what }) => FAULT.test(object) && !what.startsWith("ended: ");

// The events of the chosen range, oldest first; with @name, those of this deployment and of the nodes.
export async function readEvents(name, signal) {
  const all = await readLines(["events", ...name ? [name] : [], ...since(), ...until()], { signal });
  return all.map((one) => ({ ...one, time: Date.parse(one.time) }));
}

async function readAudit(name, signal) {
  const end = bounds()[1];
  return (await readLines(["audit", ...since()], { signal })).map(({ event }) => event).filter((one) => !name || one.payload?.deployment === name)
    .map(({ time, type, identity, payload }) => ({ time: Date.parse(time), by: identity, object: type.replaceAll("_", " "),
      what: Object.entries(payload || {}).filter(([key]) => !name || key !== "deployment").map((pair) => pair.join(" ")).join(", ") }))
    .filter((one) => one.time <= end + 60000);
}

// @name: the deployment; without it, the whole cluster.
export function events(name) {
  const recorded = fetched("events " + name, rangeKey(), (signal) => readEvents(name, signal), refreshMs());
  const audited = fetched("audit " + name, rangeKey(), (signal) => readAudit(name, signal), refreshMs());
  const search = view.search.trim().toLowerCase();
  const isRoutine = (one) => name && /^serves \d+ \w+$/.test(one.what); // of a node, after any change of any deployment
  const isShown = (one) => !isRoutine(one) && ({ all: true, faults: FAULT.test(one.object), people: one.by })[view.kind] &&
    [one.object, one.what, one.by].join(" ").toLowerCase().includes(search);
  // these may have begun before the range
  const current = view.kind !== "faults" || !range.last ? [] : model.conditions.filter((one) => one.is_fault && (!name || one.deployment === name) &&
    [one.effect, one.cause].join(" ").toLowerCase().includes(search));
  const list = () => {
    const all = [...audited.value || [], ...recorded.value || []].filter(isShown).sort((a, b) => a.time - b.time).reverse();
    return !all.length ? h("p", { key: "none" }, "No events in this time.") : [
      table("Events", ["Time", "Subject", "What happened"], all.slice(0, ROWS_MAX).map((one) => ({ key: one.time + one.object + one.what, cells: [
        h("time", null, clock(one.time, "2-digit")), one.by ? [h("b", null, one.object), " by " + one.by] : one.object,
        { class: beginsFault(one) && "bad", content: masked(one.what) }] })), "events"),
      all.length > ROWS_MAX && h("p", { key: "more", class: "muted" }, "These are the latest " + ROWS_MAX + " of " + all.length +
        " events. To see others, search or choose a shorter time.")];
  };
  return h("div", { key: "events" }, h("div", { key: "bar", class: "bar" }, picker(),
    toggles("Kind", [["all", "All"], ["faults", "Faults"], ["people", "Audit log"]], (kind) => kind === view.kind, (kind) => { view.kind = kind; redraw(); }),
    field("Search", view, "search", redraw, { type: "search" })),
  current.length > 0 && [h("h3", { key: "now" }, "Now"), problems("Current faults", current, Boolean(name), ROWS_MAX), h("h3", { key: "past" }, "Recorded")],
  whenRead({ value: recorded.value ?? (recorded.error && audited.value), error: recorded.error || audited.error }, list));
}
