// SPDX-License-Identifier: Apache-2.0
// Dialogs that add one setting to the files of a deployment: a domain, a variable, a backup or a standby.
import { open, outcome } from "./actions.js";
import { button, field, h, show } from "./dom.js";
import { findings, origin, planTable, readFiles, readPlan, withFiles } from "./manifest.js";
import { masked } from "./mask.js";
import { STATE, findDeployment, model, redraw, routesOf, seesCluster, servicesOf } from "./model.js";
import { Failure, LOST, explain, post, read, run } from "./run.js";
import { marked } from "./words.js";

export const quoted = (text) => /^(?!null$)[a-z][\w.-]*$/i.test(text) ? text : JSON.stringify(text);
export const bareDomain = (text) => text.trim().replace(/^https?:\/\/|\/$/g, "");
export const routeLines = ({ domain, service, port, isSecure }) => "routes:\n  - domain: " + quoted(domain) + "\n    service: " + quoted(service) +
  "\n    port: " + port + "\n" + (isSecure ? "" : "    tls: off\n");

async function prepare(name, { file, lines }, signal) {
  const files = await readFiles(name, signal);
  const addition = await lines(files, signal);
  const answer = await post("amend", JSON.stringify({ text: files[file], addition }), signal).catch(() => null);
  if (!answer?.ok) throw new Failure(answer?.status === 400 ? await answer.text() : LOST);
  return { addition, ...await readPlan({ ...files, [file]: await answer.text() }) };
}

// @setting: title; effect; file, "jaco" or "compose"; lines(files, signal), what to add to it; message, of the revision;
// outcome.  With fields(changed) and isReady(), the plan follows the input.
function amend(name, setting) {
  open(setting.title, ({ body, close, signal }) => {
    let step = {};
    const take = async (busy, work) => {
      const own = step = { busy };
      draw();
      Object.assign(own, await work.catch((error) => ({ error: explain(error) })), { busy: null });
      if (own.isDone) step = own;
      draw();
      if (own === step && !signal.aborted) body.querySelector("button.main:enabled")?.focus();
    };
    const apply = async ({ files, plan }) => {
      if (findDeployment(name)?.revision > files.revision) throw new Failure(name + " has changed meanwhile. Show the plan again.");
      const { status, error } = await run(...withFiles("apply", files, "--plan", plan.plan, "-m", setting.message()));
      model.actions++;
      redraw();
      return { isDone: !status, said: error };
    };
    const onsubmit = (event) => {
      event?.preventDefault();
      if (step.plan?.changed) take("Applying …", apply(step));
      else take("Making the plan …", prepare(name, setting, signal));
    };
    const changed = () => {
      step = {};
      draw();
    };
    const draw = () => {
      const { plan, said, busy, error, addition, isDone } = step;
      const folded = (title) => said && h("details", { key: "said" }, h("summary", null, title), findings(title, said));
      if (isDone) return show(body, outcome(true, setting.outcome), folded("Output"), h("div", { class: "buttons" }, button("Close", close, { class: "main" })));
      return show(body, h("form", { key: "form", onsubmit }, h("p", { key: "effect" }, marked(setting.effect)), setting.fields?.(changed),
        error && h("p", { key: "error", class: "notice bad", role: "alert" }, marked(error)),
        plan ? [h("h3", { key: "plan", id: "plan" }, "Plan"), planTable(plan), folded("Warnings")] : said && findings("Errors", said),
        plan?.changed && [origin(name, " To keep it, add this to your " + setting.file + ".yaml:"), h("pre", { key: "lines", class: "output" }, masked(addition))],
        h("div", { key: "buttons", class: "buttons" },
          h("button", { class: "main", disabled: Boolean(busy) || setting.isReady?.() === false }, plan?.changed ? "Apply this plan" : "Show plan"),
          button("Cancel", close), h("span", { role: "status", class: "muted" }, busy))));
    };
    if (setting.fields) draw();
    else onsubmit();
  });
}

export function addDomain(name) {
  const services = servicesOf(name).filter((one) => !one.is_job);
  const portOf = (service) => String(routesOf(name).find((route) => route.service === service)?.port ||
    parseInt(services.find((one) => one.service === service)?.port) || 80);
  const first = routesOf(name)[0]?.service || services.at(-1)?.service; // the last depends on the others
  const values = { domain: "", service: first, port: portOf(first), isSecure: true };
  amend(name, { title: "Add a domain to " + name, file: "jaco", effect: "Sends the requests for a domain to a service.",
    outcome: "The domain is added. With HTTPS, it works once its certificate has arrived.", message: () => "add " + bareDomain(values.domain),
    lines: () => routeLines({ ...values, domain: bareDomain(values.domain) }), isReady: () => Boolean(bareDomain(values.domain) && values.service && values.port),
    fields: (changed) => [
      field("Domain", values, "domain", changed, { autofocus: true, inputmode: "url", placeholder: "www.example.com", hint: "Its DNS record must point to the nodes." }),
      h("div", { key: "target", class: "row" },
        field("Service", values, "service", () => { values.port = portOf(values.service); changed(); }, { choices: services.map((one) => [one.service, one.service]) }),
        field("Port in the container", values, "port", changed, { type: "number", min: 1, max: 65535 })),
      field("HTTPS, with an automatic certificate", values, "isSecure", changed, { type: "checkbox" })] });
}

export function setVariable({ deployment, service }) {
  const values = { name: "", value: "" };
  amend(deployment, { title: "Set a variable of " + deployment + "/" + service, file: "compose",
    effect: "Adds an environment variable, or replaces its value.", outcome: "The variable is set. The containers of " + service + " are being replaced.",
    message: () => "set " + values.name.trim(), isReady: () => /^[\w.-]+$/.test(values.name.trim()),
    lines: () => "services:\n  " + quoted(service) + ":\n    environment:\n      " + quoted(values.name.trim()) + ": " +
      JSON.stringify(values.value.replaceAll("$", "$$$$")),
    fields: (changed) => [field("Name", values, "name", changed, { autofocus: true, placeholder: "LOG_LEVEL" }), field("Value", values, "value", changed)] });
}

// jaco knows which services are databases, and which must stop for a backup.
export const addBackup = ({ deployment, service }) => amend(deployment, { title: "Back up the data of " + deployment + "/" + service, file: "jaco",
  effect: "Saves it regularly in the cluster's storage for backups.", message: () => "back up " + service,
  outcome: "Its backups are scheduled. To make one now, choose Back up.",
  lines: async (files, signal) => {
    if (seesCluster() && !findDeployment(STATE))
      throw new Failure("The cluster has no storage for backups. First run `jaco backup setup REPOSITORY` on your machine, where it saves the recovery key.");
    const [words, input] = withFiles("validate", files);
    const lines = (await read(words, { ...input, signal })).backups[service];
    if (!lines) throw new Failure("JACO cannot tell how to back up " + service + ". List its data under `backup:` in the manifest.");
    return lines;
  } });

export const addStandby = ({ deployment, service }) => amend(deployment, { title: "Add a standby for " + deployment + "/" + service, file: "jaco",
  effect: "Keeps a copy of its data on another node, which can take over if this one fails.", message: () => "add a standby for " + service,
  outcome: "The data is being copied to another node.", lines: () => "services:\n  - name: " + quoted(service) + "\n    standby: true" });
