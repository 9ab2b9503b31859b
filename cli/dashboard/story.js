// SPDX-License-Identifier: Apache-2.0
// Folds events into one row for each thing that happened.  It uses neither the page nor the cluster.

const FAULT = /^(?:deployment )?(cluster|node \S+|\S+) fault$/; // the object of such an event (faults.h)
const SAME_MS = 3000; // between the records of one change
const SETTLE_MS = 120000; // for services to recover from planned work
const ECHO_MS = 600000; // for the changes that follow a summary, and for its repetitions

export const isFailure = (row) => row.kind === "fault" || row.kind === "failure";
export const startOf = (row) => row.began || row.time;

// A deployment, "node n2", or undefined.
const ownerOf = (one) => one.deployment || /^node \S+/.exec(one.object)?.[0];

// Rows for the summaries and faults of @events.  A fault that has ended gets that time as "until".
export function rowsOf(events) {
  const rows = [];
  let open = [];
  for (const one of events) {
    const object = FAULT.exec(one.object)?.[1];
    const row = { ...one, details: [], ...object && { object, kind: "fault" } };
    if (object && one.ends) {
      const ended = open.filter((fault) => fault.object === object && fault.what.startsWith(one.ends));
      ended.forEach((fault) => { fault.until = one.time; });
      open = open.filter((fault) => !fault.until);
      if (!ended.length) rows.push({ ...row, kind: "recovery" });
    } else if (row.kind) {
      rows.push(row);
      if (object) open.push(row);
    }
  }
  return rows;
}

// Planned work explains the faults that come and go with it.  One that lasts longer stays a fault.
function explains(work, row) {
  if (work.deployment ? work.deployment !== row.deployment : !work.began) return false;
  if (row.time < startOf(work)) return false;
  return row.kind === "fault" ? row.until <= work.time + SETTLE_MS : !row.began && row.time <= work.time;
}

// Moves what planned work explains, and repetitions, into the details of other rows.
export function condense(rows) {
  const planned = rows.filter((row) => row.kind === "planned");
  const latest = new Map();
  return rows.toReversed().filter((row) => {
    const work = isFailure(row) && planned.find((one) => explains(one, row));
    const key = [row.kind, row.object, row.kind === "job" ? "" : row.what.split(/[,:] /, 2)].join();
    const same = (isFailure(row) || row.kind === "job") && latest.get(key);
    if (work) work.details.push(row);
    else if (same && same.first - row.time < ECHO_MS) {
      Object.assign(same, { first: startOf(row), times: (same.times || 1) + 1 }).details.push(row);
    } else return latest.set(key, Object.assign(row, { first: startOf(row) }));
    return false;
  }).reverse();
}

function concerns(row, one) {
  if (one.time < row.first - SAME_MS || one.time > row.time + ECHO_MS) return false;
  return !row.object.includes("/") || one.object === "rollout " + row.object || one.object.startsWith("replica " + row.object.replace("/", "-") + "-");
}

// The rows of @events, oldest first, each with the changes that belong to it.  An entry of @audit names the author of a
// row, or is a row itself.
export function story(events, audit) {
  const rows = condense(rowsOf(events));
  const byOwner = new Map();
  const near = (one) => byOwner.get(ownerOf(one)) || byOwner.set(ownerOf(one), []).get(ownerOf(one));
  const distance = (row, one) => Math.abs(startOf(row) - one.time);
  const others = new Map();
  rows.filter((row) => row.kind !== "fault" && row.kind !== "recovery").sort((a, b) => a.first - b.first).forEach((row) => near(row).push(row));
  for (const one of audit) {
    const [row] = near(one).filter((own) => !isFailure(own) && distance(own, one) < SAME_MS).sort((a, b) => distance(a, one) - distance(b, one));
    if (row) Object.assign(row, { by: row.by || one.by }).details.push(one);
    else rows.push({ ...one, details: [] });
  }
  for (const one of events.filter((own) => !own.kind && !FAULT.test(own.object))) {
    const candidates = near(one).filter((row) => concerns(row, one));
    const owner = one.deployment || "nodes";
    let row = candidates.findLast((own) => own.first <= one.time) || candidates[0];
    if (!row && !(one.time - others.get(owner)?.time < 6 * ECHO_MS))
      rows.push(others.set(owner, { time: one.time, object: owner, what: "other changes of state", kind: "other", details: [] }).get(owner));
    row ||= others.get(owner);
    row.details.push(one);
  }
  return rows.sort((a, b) => a.time - b.time);
}
