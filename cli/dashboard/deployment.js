// SPDX-License-Identifier: Apache-2.0
// The page of one deployment.
import { open, restart, rollBack, runJob, scale, start, stop } from "./actions.js";
import { changes } from "./changes.js";
import { button, h, show, table } from "./dom.js";
import { graph } from "./graph.js";
import { logs } from "./logs.js";
import { manifest } from "./manifest.js";
import { links, problem, stateOf } from "./overview.js";
import { read } from "./run.js";
import { shell } from "./shell.js";
import { age, bytes, percent, rate, state } from "./words.js";

const TABS = [["", "Overview"], ["logs", "Logs"], ["revisions", "Revisions"], ["jobs", "Jobs"], ["volumes", "Volumes"],
  ["events", "Events"], ["manifest", "Manifest"]];

// The replicas that a rollout waits for, and why.
function waiting(model, one) {
  const rows = (model.status.replicas || []).filter((row) => row.deployment === one.deployment && row.service === one.service &&
    !(row.healthy && row.state === "running"));
  return rows.map((row) => h("li", { key: row.id + row.generation }, row.id + ": " + row.state + (row.message ? ", " + row.message :
    row.waits_for ? ", waits for " + row.waits_for : "")));
}

function rollouts(model, name) {
  return model.rollouts.filter((one) => one.deployment === name).map((one) =>
    h("section", { key: "rollout " + one.service, class: "rollout", "aria-label": "Rollout of " + one.service },
      h("h3", null, "Rollout of " + one.service + " ", state(one.state)),
      h("progress", { max: Math.max(one.total, 1), value: one.done, "aria-label": "Replaced replicas of " + one.service }),
      h("span", null, " " + one.done + " of " + one.total + " replaced"),
      one.state === "in_progress" ? h("ul", null, waiting(model, one)) :
        one.reason && h("pre", { class: "output", tabindex: "0", "aria-label": "Reason" }, one.reason)));
}

function replicas(model, name, revision) {
  const rows = (model.status.replicas || []).filter((row) => row.deployment === name);
  const services = model.services.filter((one) => one.deployment === name && !one.is_job);
  return services.map((service) => h("section", { key: service.service, "aria-label": service.service },
    h("div", { class: "buttons title" }, h("h3", null, service.service), h("small", null, service.image || ""), button("Restart", () => restart(name + "/" + service.service), { "aria-label": "Restart " + service.service }),
      !service.is_global && button("Scale", () => scale(name + "/" + service.service, service.replicas), { "aria-label": "Scale " + service.service })),
    table("Replicas of " + service.service, ["Replica", "State", "Node", { class: "wide-only", content: "Revision" },
      { class: "wide-only", content: "Since" }, { class: "wide-only", content: "Restarts" }, "Actions"],
    rows.filter((row) => row.service === service.service).map((row) => ({ key: row.id + " " + row.generation, cells: [
      row.id, [state(row.healthy || row.state !== "running" ? row.state : "not healthy", row.state === "running" && !row.healthy && "soon"),
        (row.message || row.waits_for) && h("small", null, row.message || "waits for " + row.waits_for)], row.node,
      { class: "wide-only", content: (row.revision || revision) + (row.revision && row.revision < revision ? " (old)" : "") },
      { class: "wide-only", content: row.since ? age(row.since) : "–" },
      { class: "wide-only", content: String(row.restarts || 0) },
      h("span", { class: "buttons" }, h("a", { href: "#/" + name + "/logs/" + row.id, "aria-label": "Logs of " + row.id }, "Logs"),
        row.state === "running" && button("Shell", () => shell(name + "/" + service.service + "/" + row.id), { "aria-label": "Shell in " + row.id }))] })))));
}

// Shows the result of @load when it arrives; the user may have left the page by then.
function reading(load) {
  return h("div", { own: async (parent) => {
    const again = async () => {
      try {
        show(parent, await load(again));
      } catch (error) {
        show(parent, h("p", { class: "bad", role: "alert" }, error.message));
      }
    };
    show(parent, h("p", { class: "muted", role: "status" }, "Reading …"));
    await again();
  } });
}

const revisions = (name, current) => reading(async () => {
  const all = await read("history", name);
  return table("Revisions", ["Revision", "Applied", { class: "wide-only", content: "By" }, { class: "wide-only", content: "Message" },
    "Actions"], all.map((one, i) => ({ key: one.number, cells: [
    // the next revision has the reason why this one failed
    [String(one.number), one.number === current && h("small", null, " (current)"), all[i - 1]?.skips && h("small", null, " failed: " + all[i - 1].skips)], age(one.time),
    { class: "wide-only", content: one.author }, { class: "wide-only", content: one.message || "–" },
    h("span", { class: "buttons" },
      one.number > 1 && button("Changes", () => changes(name, one.number - 1, one.number), { "aria-label": "Changes in revision " + one.number }),
      one.number !== current && button("Roll back", () => rollBack(name, one.number),
        { "aria-label": "Roll back to revision " + one.number }))] })));
});

const runs = (ref) => open("Last runs of " + ref, ({ body, close }) => show(body, reading(async () => {
  const all = await read("job", "history", ref);
  if (!all.length) return h("p", null, "It has not run yet.");
  return table("Runs of " + ref, ["Started", "Result", "Took", "Logs"], all.map((one) => ({ key: one.started + one.replica, cells: [
    age(one.started), [state(one.state), one.message && h("small", null, one.message)], one.took || "–",
    one.replica === "-" ? "–" : h("a", { href: "#/" + ref.split("/")[0] + "/logs/" + one.replica, onclick: close }, one.replica)] })));
}), h("div", { class: "buttons" }, button("Close", close, { class: "main" }))));

const jobs = (name) => reading(async (again) => {
  const all = await read("job", "list", name);
  if (!all.length) return h("p", null, "This deployment has no jobs.");
  return table("Jobs", ["Job", { class: "wide-only", content: "Schedule" }, { class: "wide-only", content: "Next run" }, "Last run", "Actions"], all.map((job) => ({ key: job.job, cells: [
    job.job.split("/")[1], { class: "wide-only", content: job.schedule + " " + job.timezone }, { class: "wide-only", content: job.next ? age(job.next) : "–" },
    job.result ? [state(job.result), " ", age(job.last), job.message && h("small", null, job.message)] : "–",
    h("span", { class: "buttons" },
      button("Run now", () => runJob(job.job).addEventListener("close", again), { "aria-label": "Run now: " + job.job }),
      job.result && button("Last runs", () => runs(job.job), { "aria-label": "Last runs of " + job.job }))] })));
});

const volumes = (name) => reading(async () => {
  const all = await read("get", "volumes", name);
  if (!all.length) return h("p", null, "This deployment has no volumes.");
  return table("Volumes", ["Volume", "Node", "Used by"], all.map((one) => ({ key: one.volume + one.node,
    cells: [one.volume, one.node, one.used_by || "–"] })));
});

const events = (name) => reading(async () => {
  const all = [await read("audit", "--since", "24h")].flat().filter((one) => one.event.payload?.deployment === name).reverse();
  if (!all.length) return h("p", null, "Nothing was changed during the last 24 hours.");
  return table("Events of the last 24 hours", ["Time", "What", "By", "Details"], all.map(({ revision, event }) => ({ key: revision, cells: [
    age(event.time), event.type.replaceAll("_", " "), event.identity,
    Object.entries(event.payload).filter(([key]) => key !== "deployment").map(([key, value]) => key + " " + value).join(", ") || "–"] })));
});

function tab(model, name, row, which, rest) {
  switch (which) {
  case "logs":
    return h("div", { key: "logs " + rest, own: (parent) => logs(parent, name, rest) });
  case "revisions":
    return h("div", { key: "revisions " + row.revision }, revisions(name, row.revision));
  case "jobs":
    return h("div", { key: "jobs" }, jobs(name));
  case "volumes":
    return h("div", { key: "volumes" }, volumes(name));
  case "events":
    return h("div", { key: "events " + row.updated }, events(name));
  case "manifest":
    return h("div", { key: "manifest", own: (parent) => manifest(parent, name) });
  default:
    return h("div", { key: "replicas" }, replicas(model, name, row.revision));
  }
}

export function deployment(parent, model, name, which, rest) {
  const row = (model.status.deployments || []).find((one) => one.name === name);
  if (!row) {
    show(parent, h("p", { key: "none" }, "There is no deployment " + name + ". ", h("a", { href: "#/" }, "All deployments")));
    return;
  }
  const is = stateOf(model, row);
  const all = model.conditions.filter((one) => one.deployment === name);
  const causes = all.filter((one) => !one.is_result);
  const isRolling = model.rollouts.some((one) => one.deployment === name && one.state === "in_progress");
  const faults = (causes.length ? causes : all).filter((one) => one.is_fault || one.remedy || !isRolling); // the rollout section shows the rest
  const load = (title, field, most, say) => h("div", null, h("dt", null, title), h("dd", null, graph("deployment " + name, field, most, say)));
  show(parent, h("div", { key: "head " + name, class: "head" }, h("h2", null, name, " ", state(...is)),
    h("p", { class: "buttons" }, is[0] === "stopped" ? button("Start", () => start(name), { key: "start" }) :
      [button("Restart", () => restart(name), { key: "restart" }), button("Stop", () => stop(name), { key: "stop" })])),
  h("p", { key: "facts", class: "links" }, row.ready + " of " + row.wanted + " replicas ready, revision " + row.revision, " ", links(model, name)),
  !which && h("dl", { key: "load", class: "loads" }, load("CPU", "cpu", 10, percent), load("Memory", "memory", 1, bytes),
    load("Requests/s", "requests", 1, rate), load("Errors/s", "failures", 1, rate)),
  !which && faults.length > 0 && h("ul", { key: "problems", class: "problems", "aria-label": "Problems" }, faults.map(problem)),
  !which && rollouts(model, name),
  h("nav", { key: "tabs", "aria-label": name }, TABS.map(([id, title]) => h("a", { key: id, href: "#/" + name + (id && "/" + id),
    "aria-current": id === (which || "") && "page" }, title))),
  tab(model, name, row, which, rest));
}
