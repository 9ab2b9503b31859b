// SPDX-License-Identifier: Apache-2.0
// Holds what the page knows: the cluster's state (state.h), the user's rights, and what views have read.
import { explain } from "./run.js";

export const model = { status: null, certs: [], actions: 0 }; // actions: how many have ended

export const STATE = "jaco-backup"; // the deployment that saves the cluster's state

const watchers = new Set();
const slots = new Map();

export const redraw = () => watchers.forEach((draw) => draw());

// Calls @draw after each change, until @signal aborts.
export function watch(draw, signal) {
  watchers.add(draw);
  signal?.addEventListener("abort", () => watchers.delete(draw));
}

// The cluster enforces the rights.  These only hide what it would refuse.
export const seesCluster = () => !model.user.deployments;
export const mayChange = () => !model.user.read_only;
export const mayManage = () => mayChange() && seesCluster();
export const mayCreate = () => mayChange() && (seesCluster() || model.user.deployments.some((name) => !findDeployment(name)));

export const findDeployment = (name) => model.status.deployments?.find((row) => row.name === name);
export const servicesOf = (name) => model.services.filter((one) => one.deployment === name);
// Their names, those of jobs last.  The position gives a service its colour.
export const serviceNames = (name) => servicesOf(name).sort((a, b) => a.is_job - b.is_job || a.service.localeCompare(b.service)).map((one) => one.service);
export const routesOf = (name) => (model.status.routes || []).filter((route) => route.deployment === name && route.service);

// For views, while they are drawn: returns {value, error} of the last call of @load, both undefined at first.  It is
// called again when @version changes, after an action, and every @everyMs.
export function fetched(name, version, load, everyMs = Infinity) {
  if (!slots.has(name)) slots.set(name, { stop: new AbortController() });
  const slot = slots.get(name);
  const wanted = version + " " + model.actions;
  slot.isUsed = true;
  if (slot.isBusy || (slot.version === wanted && Date.now() - slot.at < (slot.error ? 8000 : everyMs))) return slot;
  Object.assign(slot, { isBusy: true, version: wanted });
  load(slot.stop.signal).then((value) => ({ value, error: undefined }), (error) => ({ error: explain(error) })).then((result) => {
    Object.assign(slot, result, { isBusy: false, at: Date.now() });
    if (!slot.stop.signal.aborted) redraw();
  });
  return slot;
}

// Call after drawing the page: drops what no view has asked for.
export function sweep() {
  for (const [name, slot] of slots) {
    if (!slot.isUsed) {
      slot.stop.abort();
      slots.delete(name);
    }
    slot.isUsed = false;
  }
}
