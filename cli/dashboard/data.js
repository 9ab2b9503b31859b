// SPDX-License-Identifier: Apache-2.0
// Lists volumes and databases with their backups and standbys, and backs up, restores and promotes them.
import { confirm, operations } from "./actions.js";
import { addBackup, addStandby } from "./amend.js";
import { ACTIONS, actions, button, field, h, table, whenRead } from "./dom.js";
import { browse } from "./files.js";
import { masked } from "./mask.js";
import { STATE, fetched, findDeployment, mayChange, mayCreate, model, seesCluster, servicesOf } from "./model.js";
import { explain, read, readLines, run } from "./run.js";
import { age, bytes, day, duration, hour, isToday, state } from "./words.js";

const PROMOTABLE = ["current", "synchronous", "behind", "detached"];
const CONTINUES = "Once it has started, closing this dialog does not stop it.";

export const backUp = (ref) => confirm({ title: "Back up " + ref, words: ["backup", "run", ref], label: "Back up", continues: CONTINUES,
  outcome: ref + " is backed up.", effect: "Makes a backup of " + ref + " now. Its schedule does not change." });

const drill = (ref) => confirm({ title: "Test the backup of " + ref, words: ["backup", "drill", ref], label: "Run the drill", continues: CONTINUES,
  outcome: "The latest backup of " + ref + " can be restored.",
  effect: "Restores the latest backup into a temporary copy, checks it, and removes it. The data in use is not touched." });

function describe({ time, bytes: size }) {
  const date = isToday(time) ? "Today" : isToday(Date.parse(time) + 86400000) ? "Yesterday" : day(time);
  return date + ", " + hour(time) + " (" + duration(Date.now() - Date.parse(time)) + " ago" + (size ? ", " + bytes(size) : "") + ")";
}

const moment = (time) => day(time) + ", " + hour(time);

// What point_in_time can restore, and the releases in it.
function spanList(ref, spans) {
  const release = (one) => h("li", { key: one.revision }, moment(one.time) + ": revision " + one.revision + (one.message ? ", " + one.message : ""));
  return spans.length > 0 && h("div", { key: "spans" },
    h("p", null, "To restore any of these times, run ", h("code", null, "jaco backup restore " + ref + " --at TIME"), ":"),
    h("ul", null, spans.map((span) => h("li", { key: span.time }, moment(span.time) + " to " + moment(span.until),
      h("ul", null, (span.releases || []).map(release))))));
}

// The output says where the previous data is, and may have commands that the user must run.
const nextSteps = (said) => h("details", { key: "steps", open: true }, h("summary", null, "Output"), h("pre", { class: "output" }, masked(said)));

export function restore(ref) {
  const values = { where: "here", name: ref.split("/")[0] + "-old" };
  const saved = {};
  const prepare = (signal) => read(["backup", "list", ref], { signal }).then((all) => {
    saved.value = all.filter((one) => !one.until);
    saved.spans = all.filter((one) => one.until);
    values.id = saved.value[0]?.id;
  }, (error) => { saved.error = explain(error); });
  const controls = (draw) => !values.id ? spanList(ref, saved.spans) || h("p", { key: "none", class: "notice" }, "There is no backup of " + ref + " yet.") : [
    field("Backup", values, "id", draw, { autofocus: true, choices: saved.value.map((one) => [one.id, describe(one)]) }),
    spanList(ref, saved.spans),
    mayCreate() && field("Restore it", values, "where", draw, { choices: [["here", "In place of the current data"], ["copy", "Into a new deployment, to look at it"]] }),
    values.where === "copy" ? field("Name of the new deployment", values, "name", draw) :
      h("p", { key: "risk", class: "notice" }, "The changes since this backup are undone, and its services restart. The current data is kept aside; " +
        "a directory of the host stays in place instead, and gets the backup next to it.")];
  confirm({ title: "Restore " + ref, label: "Restore", prepare, outcome: "The backup is restored.", result: nextSteps, continues: CONTINUES,
    effect: "The backup is loaded next to the current data, which stays in use until that has succeeded.",
    update: (draw) => ({ fields: whenRead(saved, () => controls(draw)), isDangerous: values.where === "here",
      isReady: values.id && (values.where === "here" || /^[a-z0-9]/.test(values.name)),
      words: ["backup", "restore", ref, "--id", values.id, ...values.where === "copy" ? ["--as", values.name.trim()] : ["--yes"]] }) });
}

// The command asks before it loses anything.
export function promote(ref) {
  const plan = {};
  const prepare = async (signal) => {
    const { text, status, error } = await run(["promote", ref, "--dry-run"], { signal, merge: true });
    plan[status ? "error" : "value"] = (error || text).trim() || "The cluster is not responding.";
  };
  confirm({ title: "Promote the standby of " + ref, label: "Promote", outcome: "The standby has taken over.", words: ["promote", ref], isDangerous: true, prepare, continues: CONTINUES,
    effect: "Stops the service, and starts it on the copy of its data. The old data is kept aside, and a new standby is made.",
    update: () => ({ isReady: Boolean(plan.value), fields: whenRead(plan, (text) => h("p", { key: "plan", class: "notice" }, text + ".")) }) });
}

function removeVolume({ volume, node }, size) {
  const values = {};
  confirm({ title: "Delete the volume " + volume, label: "Delete", isDangerous: true, words: ["volume", "remove", volume, "--node", node],
    outcome: "The volume is deleted.", effect: "Deletes " + (size || "its data") + " on " + node + ". No service uses it. It may be the data from before a " +
      "restore, a move or a promotion, or that of a removed service.",
    update: (draw) => ({ isReady: values.isSure, fields: field("I no longer need this data", values, "isSure", draw, { type: "checkbox", hint: "This cannot be undone." }) }) });
}

// The service that writes to the data of a row.
function writerOf({ deployment, backup, volumes, isUnused }) {
  const names = [...backup?.data || [], ...volumes.map((one) => one.volume)];
  return !isUnused && servicesOf(deployment).find((one) => one.data?.some((volume) => names.includes(volume)));
}

// Is the data of deployment @name safe?  For the overview.
export function protection(name) {
  const parts = servicesOf(name).filter((one) => one.backup).map((one) => one.backup);
  const stored = servicesOf(name).flatMap((one) => one.data || []);
  const standbys = (model.status.standbys || []).filter((one) => one.deployment === name);
  const weakest = standbys.find((one) => !["current", "synchronous"].includes(one.state));
  if (!parts.length && !stored.length) return h("span", { class: "muted" }, "no volumes");
  return [h("a", { href: "#/" + name + "/volumes" }, !parts.length ? state("not backed up", "soon") :
    parts.some((one) => one.run?.state === "failed") ? state("backup failed", "bad") :
      parts.some((one) => one.drill?.state === "failed") ? state("drill failed", "bad") :
        parts.some((one) => !one.complete) ? state("no backup yet", "soon") :
          stored.some((volume) => !parts.some((one) => one.data.includes(volume))) ? state("partly backed up", "soon") :
            state("backed up " + duration(Date.now() - Math.min(...parts.map((one) => one.complete))) + " ago", "good")),
  stored.length > 0 && model.nodes.length > 1 && h("small", { class: weakest && "soon" }, weakest ? "standby: " + weakest.state :
    standbys.length ? "standby for " + standbys.map((one) => one.service).join(", ") : "no standby")];
}

function standbyOf({ deployment, backup, volumes }) {
  const names = [...backup?.data || [], ...volumes.map((one) => one.volume)];
  const owner = model.services.find((one) => one.deployment === deployment && one.standby_data?.some((volume) => names.includes(volume)));
  return owner && model.status.standbys?.find((one) => one.deployment === deployment && one.service === owner.service);
}

function standbyCell(standby) {
  if (!standby) return "–";
  const lag = standby.copied ? ["copied ", age(standby.copied)] : standby.lag_bytes && bytes(standby.lag_bytes) + " behind";
  return [state(standby.state), standby.node && h("small", null, "on " + standby.node, lag ? [", ", lag] : null), standby.problem && h("small", null, standby.problem)];
}

// A row for each standby whose original has none: that was deleted, or its node has left the cluster.
function standbyRows(name, rows, volumes) {
  const listed = new Set(rows.map((row) => row.standby));
  return (model.status.standbys || []).filter((one) => one.node && !listed.has(one) && (!name || one.deployment === name)).map((standby) => ({
    deployment: standby.deployment, name: standby.service, standby,
    volumes: volumes.filter((one) => one.deployment === standby.deployment && one.standby_of === standby.service && one.node === standby.node),
    kind: model.conditions.some((one) => one.kind === "takeover" && one.name === standby.deployment + "/" + standby.service) ?
      "only its standby has this data" : "a standby" }));
}

// A volume that was restored or promoted has a suffix, which only tells unused ones apart.
function shortName({ volume, deployment, used_by: user, data_of: owner }) {
  const name = volume.replace("jaco_" + deployment + "_", "");
  return user || owner ? name.replace(/(\.\d+)?\.\d{13}$/, "") : name;
}

// One row for each part that is backed up, and one for each other volume.
function rowsOf(name, volumes) {
  const rest = new Set(volumes.filter((one) => !one.standby_of && (seesCluster() || findDeployment(one.deployment))));
  const parts = model.services.filter((one) => one.backup && (!name || one.deployment === name)).map(({ deployment, backup }) => {
    const own = [...rest].filter((one) => one.deployment === deployment && backup.data.includes(one.volume));
    const used = own.some((one) => one.used_by) ? own.filter((one) => one.used_by) : own;
    used.forEach((one) => rest.delete(one));
    return { deployment, name: backup.part, backup, volumes: used, kind: deployment === STATE ? "the cluster's state" : backup.is_database ? "database" : "files" };
  });
  const others = [...rest].map((one) => ({ deployment: one.deployment, name: shortName(one), volumes: [one],
    isUnused: !one.used_by && !one.data_of, isKept: !!one.rollback,
    kind: !findDeployment(one.deployment) ? "its deployment was deleted" :
      one.used_by || one.data_of ? "files of " + (one.data_of || one.used_by) :
        one.rollback ? "kept for a rollback to revision " + one.rollback : "not in use" }));
  const rows = [...parts, ...others].map((row) => ({ ...row, standby: !row.isUnused && standbyOf(row) }));
  const rank = (row) => row.isUnused ? 2 : Number(row.deployment === STATE);
  return [...rows, ...standbyRows(name, rows, volumes)].sort((a, b) => rank(a) - rank(b) || a.deployment.localeCompare(b.deployment) || a.name.localeCompare(b.name));
}

function lastBackup({ backup }) {
  if (!backup) return state("not backed up", "soon");
  const isBusy = backup.run?.state === "running";
  return [backup.complete ? state(duration(Date.now() - backup.complete) + " ago", "good") : !isBusy && state("none yet", "soon"),
    isBusy && h("small", null, "running …"), backup.run?.state === "failed" && h("small", { class: "bad" }, "the last one failed ", age(backup.run.ended))];
}

function lastDrill({ backup }) {
  if (!backup?.drill) return backup?.has_drill ? "none yet" : "–";
  return [state(backup.drill.state === "succeeded" ? "passed" : backup.drill.state, backup.drill.state === "succeeded" && "good"),
    h("small", null, age(backup.drill.ended || backup.drill.started))];
}

function cells(row, name, sizes) {
  const ref = row.deployment + "/" + row.name;
  const measured = row.volumes.map((one) => sizes?.find((size) => size.volume === one.volume && size.node === one.node)).filter(Boolean);
  const act = (label, start, what = ref) => button(label, () => start(what), { key: label, "aria-label": label + " " + what });
  const { standby } = row;
  const writer = writerOf(row);
  const size = measured.length > 0 && bytes(measured.reduce((sum, one) => sum + one.bytes, 0));
  const need = (label, start) => writer && mayChange() && h("small", null, button(label, () => start(writer), { class: "link", "aria-label": label + " for " + ref }));
  return [[name ? row.name : findDeployment(row.deployment) ? h("a", { href: "#/" + row.deployment + "/volumes" }, ref) : ref, h("small", null, row.kind)],
    [...new Set(row.volumes.map((one) => one.node))].join(", ") || "–",
    size || (sizes || !row.volumes.length ? "–" : "…"),
    row.isUnused ? "–" : [lastBackup(row), !row.backup && need("Set up backups", addBackup)], lastDrill(row),
    !standby && writer && model.nodes.length > 1 ? [state("no standby", "idle"), need("Add a standby", addStandby)] : standbyCell(standby),
    actions(mayChange() && [PROMOTABLE.includes(standby?.state) && act("Promote", promote, row.deployment + "/" + standby.service),
      row.isUnused && !row.isKept && !operations(row.deployment).length && button("Delete", () => removeVolume(row.volumes[0], size), { class: "risky", "aria-label": "Delete " + ref + " on " + row.volumes[0].node }),
      row.backup && [act("Back up", backUp), row.backup.has_drill && act("Drill", drill), row.kind === "files" && act("Browse", () => browse(ref, describe)),
        row.deployment !== STATE && act("Restore", restore)]])];
}

// @name: the deployment; without it, all.
export function data(name) {
  const running = operations(name);
  const version = running.length + " " + model.nodes.length + (model.status.deployments || []).filter((row) => !name || row.name === name).map((row) => row.revision + "/" + row.ready).join();
  const volumes = fetched("volumes " + name, version, (signal) => read(["get", "volumes", ...name ? [name] : []], { signal }), 29000);
  const sizes = !volumes.value?.length ? {} : fetched("sizes", volumes.value.length, (signal) => readLines(["rpc", "volume.sizes"], { signal }), 300000);
  const silent = sizes.value?.filter((one) => one.problem).map((one) => one.node) || [];
  return h("div", { key: "data" }, running, whenRead(volumes, (all) => {
    const rows = rowsOf(name, all);
    if (!rows.length) return h("p", { key: "none" }, (name ? "This deployment has no" : "No deployment has") + " volumes or databases.");
    return [table("Data", ["Name", "Node", "Size", "Last backup", "Last drill", "Standby", ACTIONS], rows.map((row) => ({
      key: [row.deployment, row.name, !row.backup && row.volumes[0]?.node, row.kind].join(), cells: cells(row, name, sizes.error ? [] : sizes.value) })), "cards"),
    silent.length > 0 && h("p", { key: "silent", class: "muted" }, "The sizes on " + silent.join(", ") + " could not be measured.")];
  }));
}
