// SPDX-License-Identifier: Apache-2.0
// The page of one deployment.
import { open, operations, remove, restart, rollBack, runJob, scale, start, stop } from "./actions.js";
import { addDomain, setVariable } from "./amend.js";
import { changes } from "./changes.js";
import { data } from "./data.js";
import { ACTIONS, actions, button, h, show, table, whenRead, wide } from "./dom.js";
import { events } from "./events.js";
import { graphs } from "./graphs.js";
import { logs } from "./logs.js";
import { drafts, manifest } from "./manifest.js";
import { masked } from "./mask.js";
import { fetched, findDeployment, mayChange, model, servicesOf } from "./model.js";
import { links, stateOf } from "./overview.js";
import {paths} from "./paths.js";
import { problems } from "./problems.js";
import { explain, read } from "./run.js";
import { secrets } from "./secrets.js";
import { shell } from "./shell.js";
import {variables} from "./variables.js";
import {age, distinctLines, nameCommit, namePerson, state} from "./words.js";

const replicasOf = (name, service) => (model.status.replicas || []).filter((row) => row.deployment === name && row.service === service);
const reasonOf = (row) => row.message ? distinctLines(row.message).join(" | ") : row.waits_for && "waits for " + row.waits_for;

// The replicas that a rollout waits for, and why.
const waiting = (one) => replicasOf(one.deployment, one.service).filter((row) => !(row.healthy && row.state === "running"))
  .map((row) => h("li", { key: row.id + row.generation }, masked(row.id + ": " + row.state + (reasonOf(row) ? ", " + reasonOf(row) : ""))));

function rollouts(name) {
  return model.rollouts.filter((one) => one.deployment === name).map((one) =>
    h("section", { key: "rollout " + one.service, class: "rollout", "aria-label": "Rollout of " + one.service },
      h("p", { class: "progress" }, h("b", null, "Rollout of " + one.service), state(one.state),
        h("progress", { max: Math.max(one.total, 1), value: one.done || 0, "aria-label": "Replaced replicas of " + one.service }),
        (one.done || 0) + " of " + one.total + " replaced"),
      one.state === "in_progress" ? h("ul", null, waiting(one)) : one.reason && h("details", null, h("summary", null, "Why"),
        h("pre", { class: "output", tabindex: "0", "aria-label": "Reason" }, masked(one.reason)))));
}

function replicaRow(row, revision) {
  const isStarting = row.state === "running" && !row.healthy;
  return { key: row.id + " " + row.generation, cells: [row.id,
    [state(isStarting ? "not healthy" : row.state), reasonOf(row) && h("small", null, masked(reasonOf(row)))], row.node || "–",
    wide((row.revision || revision) + (row.revision && row.revision < revision ? " (old)" : "")), wide(age(row.since)), wide(String(row.restarts || 0)),
    actions(h("a", { class: "button", href: "#/" + row.deployment + "/logs/" + row.id, "aria-label": "Logs of " + row.id }, "Logs"),
      row.state === "running" && mayChange() && button("Shell", () => shell([row.deployment, row.service, row.id].join("/")), { "aria-label": "Shell in " + row.id }))] };
}

// One table for all services, so that their columns line up.
function replicas({ name, revision }) {
  const heading = (one) => h("div", { class: "buttons" }, h("h3", null, one.service), h("small", null, one.image), mayChange() && [
    button("Set variable", () => setVariable(one), { "aria-label": "Set variable of " + one.service }),
    button("Restart", () => restart(name + "/" + one.service), { "aria-label": "Restart " + one.service }),
    !one.is_global && button("Scale", () => scale(one), { "aria-label": "Scale " + one.service })]);
  const services = servicesOf(name).filter((one) => !one.is_job);
  return services.length > 0 && h("section", { key: "replicas", "aria-labelledby": "services" }, h("h2", { id: "services" }, "Services"),
    table("Replicas", ["Replica", "State", "Node", wide("Revision"), wide("Since"), wide("Restarts"), ACTIONS], services.flatMap((one) =>
      [{ key: "service " + one.service, heading: heading(one) }, ...replicasOf(name, one.service).map((row) => replicaRow(row, revision))]), "replicas"));
}

function summary(row) {
  const all = model.conditions.filter((one) => one.deployment === row.name && one.kind !== "operation");
  const causes = all.filter((one) => !one.is_result);
  const isRolling = model.rollouts.some((one) => one.deployment === row.name && one.state === "in_progress");
  const faults = (causes.length ? causes : all).filter((one) => one.is_fault || one.remedy || !isRolling); // the rollout shows the rest
  return h("div", {key : "summary"}, faults.length > 0 && problems("Problems", faults, true),
	   operations(row.name), rollouts(row.name), graphs(row.name), replicas(row),
	   paths(row.name),
	   mayChange() &&
		   h("p", {key : "end", class : "ending"},
		     h("span", {class : "muted"},
		       "Deleting " + row.name + " removes its containers, domains and revisions."),
		     button("Delete", () => remove(row.name), {class : "risky"})));
}

const revisions = ({name, revision : current}) => whenRead(
	fetched("revisions " + name, current, (signal) => read([ "history", name ], {signal})),
	(all) => table(
		"Revisions", [ "Revision", "Applied", wide("By"), wide("Message"), ACTIONS ],
		all.map((one, i) => ({
				key : one.number,
				cells : [
					// the next revision has the reason why this one failed
					[
						one.number + ((one.last || one.number) === current
								      ? " (current)"
								      : ""),
						all[i - 1]?.skips &&
							h("small", null,
							  masked("failed: " + all[i - 1].skips))
					],
					age(one.time),
					wide(one.provenance ? namePerson(one.provenance)
							    : one.author),
					wide([
						!one.provenance?.commit?.startsWith(one.message) &&
							one.message,
						nameCommit(one.provenance)
					].filter(Boolean)
						     .join(": ") ||
					     "–"),
					actions(one.number > 1 &&
							button("Changes",
							       () => changes(name, one.number - 1,
									     one.number),
							       {
								       "aria-label" :
									       "Changes in revision " +
										       one.number
							       }),
						(one.last || one.number) !== current &&
							mayChange() &&
							button("Roll back",
							       () => rollBack(name, one.number), {
								       "aria-label" :
									       "Roll back to revision " +
										       one.number
							       }))
				]
			}))));

const runs = (ref) => open("Last runs of " + ref, async ({ body, close, signal }) => {
  const list = (all) => !all.length ? h("p", null, "It has not run yet.") :
    table("Runs of " + ref, ["Started", "Result", "Took", "Logs"], all.map((one) => ({ key: one.started + one.replica, cells: [
      age(one.started), [state(one.state), one.message && h("small", null, masked(one.message))], one.took || "–",
      one.replica === "-" ? "–" : h("a", { href: "#/" + ref.split("/")[0] + "/logs/" + one.replica, onclick: close }, one.replica)] })));
  const draw = (result) => show(body, whenRead(result, list), h("div", { key: "buttons", class: "buttons" }, button("Close", close, { class: "main" })));
  draw({});
  draw(await read(["job", "history", ref], { signal }).then((value) => ({ value }), (error) => ({ error: explain(error) })));
});

const jobs = ({ name, revision }) => whenRead(fetched("jobs " + name, revision, (signal) => read(["job", "list", name], { signal }), 8000), (all) =>
  !all.length ? h("p", { key: "none" }, "This deployment has no jobs.") :
    table("Jobs", ["Job", wide("Schedule"), wide("Next run"), "Last run", ACTIONS], all.map((job) => ({ key: job.job, cells: [
      job.job.split("/")[1], wide(job.schedule + " " + job.timezone), wide(age(job.next)),
      job.result ? [state(job.result), " ", age(job.last), job.message && h("small", null, masked(job.message))] : "–",
      actions(job.result && button("Last runs", () => runs(job.job), { key: "runs", "aria-label": "Last runs of " + job.job }),
        mayChange() && button("Run now", () => runJob(job.job), { key: "run", "aria-label": "Run now: " + job.job }))] }))));

const TABS = [
	[ "", "Overview", summary ], [ "logs", "Logs", (row, only) => logs(row.name, only) ],
	[ "events", "Events", (row) => events(row.name) ],
	[ "volumes", "Data", (row) => data(row.name) ], [ "jobs", "Jobs", jobs ],
	[ "revisions", "Revisions", revisions ], [ "variables", "Variables", variables ],
	[ "secrets", "Secrets", secrets, mayChange ], [ "manifest", "Manifest", manifest ]
];

export function deployment(name, which, rest) {
  const row = findDeployment(name);
  if (!row) return h("p", { key: "none", class: "head" }, "There is no deployment " + name + ". ", h("a", { href: "#/" }, "All deployments"));
  const is = stateOf(row);
  const tabs = TABS.filter(([, , , may]) => !may || may());
  const [current, , draw] = tabs.find(([id]) => id === which) || tabs[0];
  const aside = current && " wide-only"; // on a phone, the content of a tab comes first
  const act = (label, action) => button(label, () => action(name), { key: label });
  return [h("div", { key: "head " + name, class: "head title" }, h("h2", null, name, " ", state(...is)),
    mayChange() && h("p", { class: "buttons" + aside }, is[0] === "stopped" ? act("Start", start) : [act("Restart", restart), act("Stop", stop)])),
  h("p", { key: "facts", class: "links" + aside }, h("span", null, row.ready + " of " + row.wanted + " replicas ready, revision " + row.revision),
    row.provenance && h("span", { class: "muted" }, [nameCommit(row.provenance), "by " + namePerson(row.provenance)].filter(Boolean).join(", ")), links(name),
    mayChange() && servicesOf(name).some((one) => !one.is_job) && button("Add domain", () => addDomain(name), { key: "add", class: "link add" })),
  h("nav", { key: "tabs", class: "tabs", "aria-label": name }, tabs.map(([id, title]) => h("a", { key: id, href: "#/" + name + (id && "/" + id),
    "aria-current": id === current && "page" }, title, id === "manifest" && drafts.has(name) && h("small", null, " (unsaved)")))),
  h("div", { key: "tab " + current }, draw(row, rest))];
}
