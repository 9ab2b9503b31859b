// SPDX-License-Identifier: Apache-2.0
// Shows what `jaco events` and the audit log have recorded, as rows that unfold.
import { controls, field, h, toggles, whenRead } from "./dom.js";
import { masked } from "./mask.js";
import { fetched, model, redraw } from "./model.js";
import { problems } from "./problems.js";
import { bounds, picker, range, rangeKey, refreshMs, since, until } from "./range.js";
import { readLines } from "./run.js";
import { isFailure, rowsOf, story } from "./story.js";
import { clock, duration } from "./words.js";

const ROWS_MAX = 300;
const WHAT_MAX = 140; // characters; the rest of a longer text unfolds

const view = { kind: "all", search: "", unfolded: new Set() };

// The summaries and faults of the chosen range, oldest first; with @name, those of this deployment and of the nodes.
export async function readEvents(name, signal, ...more) {
  const all = await readLines(["events", ...name ? [name] : [], ...since(), ...until(), "--summary", ...more], { signal });
  return all.map((one) => ({ ...one, time: Date.parse(one.time), began: Date.parse(one.began) || 0 }));
}

async function readAudit(name, signal) {
  const end = bounds()[1];
  return (await readLines(["audit", ...since()], { signal })).map(({ event }) => event).filter((one) => !name || one.payload?.deployment === name)
    .map(({ time, type, identity, payload: { deployment, ...rest } = {} }) => ({ time: Date.parse(time), kind: "change", type, by: identity, deployment,
      object: deployment || (rest.node || rest.host ? "node " + (rest.node || rest.host) : "cluster"),
      what: [type.replaceAll("_", " "), Object.entries(rest).map((pair) => pair.join(" ")).join(", ")].filter(Boolean).join(": ") }))
    .filter((one) => one.time <= end + 60000);
}

// A row of story.js in one line.  The page of deployment @name leaves that name out.
export function sentence({ object, what, kind, by, time, until: end, times }, name) {
  const subject = object === name || kind === "fault" ? "" : object.replace(name + "/", "");
  const notes = [by && "by " + by, end && "lasted " + duration(end - time), times && times + " times"].filter(Boolean);
  return h("span", { class: "sentence" }, subject && [h("b", null, subject), " "], masked(what.length > WHAT_MAX ? what.split(": ", 2).join(": ") + " …" : what),
    notes.length > 0 && [" ", h("small", null, notes.join(", "))]);
}

function item(row, name) {
  const key = row.time + row.object + row.what;
  const details = [...row.details || [], ...row.what.length > WHAT_MAX ? [row] : []];
  const line = [h("time", null, clock(row.time, "2-digit")), sentence(row, name)];
  const ontoggle = ({ target }) => {
    view.unfolded[target.open ? "add" : "delete"](key);
    redraw();
  };
  return h("li", { key }, !details.length ? h("div", { class: "kind " + row.kind }, line) :
    h("details", { ontoggle }, h("summary", { class: "kind " + row.kind }, line), view.unfolded.has(key) &&
      h("ul", null, details.sort((a, b) => a.time - b.time).slice(-ROWS_MAX).map((one) =>
        h("li", null, h("time", null, clock(one.time, "2-digit")), h("span", null, one.object), h("span", null, masked(one.what)))))));
}

// The rows for each choice of kind.  The changes of nodes that no row explains do not concern a deployment.
function choices(recorded = [], audited = [], name) {
  const byPeople = audited.filter((one) => one.type !== "exec" && !one.by.startsWith("system:"));
  return { all: story(recorded, byPeople).filter((row) => !name || row.kind !== "other" || row.object === name), people: audited,
    faults: rowsOf(recorded).filter((row) => isFailure(row) || row.kind === "recovery") };
}

// @name: the deployment; without it, the whole cluster.
export function events(name) {
  const recorded = fetched("events " + name, rangeKey(), (signal) => readEvents(name, signal, "--details"), refreshMs());
  const audited = fetched("audit " + name, rangeKey(), (signal) => readAudit(name, signal), refreshMs());
  const search = view.search.trim().toLowerCase();
  const isFound = (one) => [one.object, one.what, one.by].join(" ").toLowerCase().includes(search) || one.details?.some(isFound);
  // these may have begun before the range
  const current = view.kind !== "faults" || !range.last ? [] : model.conditions.filter((one) => one.is_fault && (!name || one.deployment === name) &&
    [one.effect, one.cause].join(" ").toLowerCase().includes(search));
  const list = () => {
    if (view.recorded !== recorded.value || view.audited !== audited.value)
      Object.assign(view, { recorded: recorded.value, audited: audited.value, rows: choices(recorded.value, audited.value, name) });
    const all = view.rows[view.kind].filter(isFound).reverse();
    return !all.length ? h("p", { key: "none" }, "No events in this time.") : [
      h("ul", { key: "list", class: "events", "aria-label": "Events" }, all.slice(0, ROWS_MAX).map((row) => item(row, name))),
      all.length > ROWS_MAX && h("p", { key: "more", class: "muted" }, "These are the latest " + ROWS_MAX + " of " + all.length +
        " events. To see others, search or choose a shorter time.")];
  };
  return h("div", { key: "events" }, controls(view, redraw, field("Search", view, "search", redraw, { type: "search" }), picker(),
    toggles("Kind", [["all", "All"], ["faults", "Faults"], ["people", "Audit log"]], (kind) => kind === view.kind, (kind) => { view.kind = kind; redraw(); })),
  current.length > 0 && [h("h3", { key: "now" }, "Now"), problems("Current faults", current, Boolean(name), ROWS_MAX), h("h3", { key: "past" }, "Recorded")],
  whenRead({ value: recorded.value ?? (recorded.error && audited.value), error: recorded.error || audited.error }, list));
}
