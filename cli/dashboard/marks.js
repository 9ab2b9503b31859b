// SPDX-License-Identifier: Apache-2.0
// The marks of the graphs: releases, planned work, faults and runs of jobs.
import { h } from "./dom.js";
import { readEvents, sentence } from "./events.js";
import { fetched, findDeployment, model } from "./model.js";
import { MINUTE, rangeKey, refreshMs } from "./range.js";
import { read } from "./run.js";
import { condense, rowsOf, startOf } from "./story.js";
import { clock } from "./words.js";

const KINDS = ["fault", "failure", "release", "planned", "job"]; // the first gives a group its look
const CROWDED = 1 / 12; // of the width
const LISTED = 5;

// Adds the authors to the releases in @rows, and the revisions that this node has not recorded.
function withRevisions(rows, name) {
  const { value = [] } = fetched("revisions " + name, findDeployment(name).revision, (signal) => read(["history", name], { signal }));
  const missing = value.map((one) => ({ time: Date.parse(one.time), kind: "release", object: name, deployment: name, by: one.author,
    what: "released revision " + one.number + (one.message ? " (" + one.message + ")" : "") })).filter((one) => {
    const known = rows.find((row) => row.deployment && (row.kind === "release" ? !row.by && Math.abs(startOf(row) - one.time) < 1000 :
      row.kind !== "job" && startOf(row) <= one.time + 1000 && one.time <= row.time));
    if (known?.kind === "release") known.by = one.by;
    return !known;
  });
  return [...rows, ...missing];
}

// Those of deployment @name, or of the nodes, newest first.
export function marksOf(name) {
  const faults = model.conditions.filter((one) => one.is_fault && (name ? one.deployment === name : one.node));
  // events of nodes are listed for any deployment, so this name only keeps out the others
  const events = fetched("marks " + name, rangeKey() + faults.map((one) => one.key) + findDeployment(name)?.revision,
    async (signal) => condense(rowsOf(await readEvents(name || "node", signal))), Math.max(MINUTE, refreshMs()));
  const rows = (events.value || []).filter((row) => KINDS.includes(row.kind) && (name || row.object.startsWith("node "))).map((row) => ({ ...row })).reverse();
  return (name ? withRevisions(rows, name) : rows).sort((a, b) => b.time - a.time);
}

// What a chart of @ms draws: {time, kind, marks}.  Marks that would touch form a group.  Runs of jobs have their own line.
export function grouped(marks, ms) {
  const all = marks.flatMap((row) => row.times ? [row, ...row.details] : [row]).sort((a, b) => startOf(a) - startOf(b));
  const groups = [];
  for (const mark of all) {
    const isJob = mark.kind === "job";
    const last = groups.findLast((group) => (group.kind === "job") === isJob);
    if (!last || startOf(mark) - last.time >= ms * CROWDED / (isJob ? 3 : 1)) groups.push({ time: startOf(mark), kind: mark.kind, marks: [mark] });
    else Object.assign(last, { kind: KINDS.find((kind) => kind === last.kind || kind === mark.kind) }).marks.push(mark);
  }
  return groups;
}

// Of a job, only the latest run is listed.
export function markList(marks, name) {
  const listed = marks.filter((one) => one.kind !== "job" || one === marks.find((other) => other.kind === "job" && other.object === one.object));
  return marks.length > 0 && h("ul", { key: "marks", class: "marks", "aria-label": "What happened" }, listed.slice(0, LISTED).map((one) =>
    h("li", { class: "kind " + one.kind }, h("time", null, clock(one.time)), sentence(one, name))),
  listed.length > LISTED && h("li", { class: "kind" }, h("a", { href: "#/" + (name || "-") + "/events" }, "Earlier events")));
}
