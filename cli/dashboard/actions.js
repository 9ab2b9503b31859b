// SPDX-License-Identifier: Apache-2.0
// The dashboard's actions.  A dialog explains the effect and shows the command before it runs.
import { button, field, h, show } from "./dom.js";
import { masked } from "./mask.js";
import { model, redraw, watch } from "./model.js";
import { run } from "./run.js";
import { marked } from "./words.js";

export const line = (words) => "jaco " + words.map((word) => /^[\w./:@=+-]+$/.test(word) ? word :
  "'" + word.replaceAll("'", "'\\''") + "'").join(" ");

// Opens a modal dialog; @draw receives {body, close, signal} and fills the body.  Closing it restores the focus.
export function open(title, draw) {
  const dialog = document.createElement("dialog");
  const opener = document.activeElement;
  const stop = new AbortController();
  const close = () => dialog.close();
  dialog.setAttribute("aria-labelledby", "dialog-title");
  show(dialog, h("h2", { id: "dialog-title" }, title), h("div", { own: (body) => draw({ body, close, signal: stop.signal }) }));
  dialog.addEventListener("keydown", (event) => { // holding Enter down opens the dialog, but must not confirm it
    if (event.repeat && event.key === "Enter" && event.target.localName !== "textarea") event.preventDefault();
  });
  dialog.addEventListener("close", () => {
    stop.abort();
    dialog.remove();
    if (!document.querySelector("dialog")) (opener?.isConnected ? opener : document.getElementById("main")).focus();
  });
  document.body.append(dialog);
  dialog.showModal();
  return dialog;
}

// The restores, moves and promotions that are running; with @name, only those of this deployment.
export const operations = (name) => model.conditions.filter((one) => one.kind === "operation" && (!name || one.deployment === name))
  .map((one) => {
    const { bytes = 0, total } = one;
    const title = one.name[0].toUpperCase() + one.name.slice(1);
    return h("p", { key: one.key, class: "progress" }, h("b", null, title),
      h("progress", { key: total > 0, "aria-label": title, ...total > 0 && { max: total, value: bytes } }), one.cause);
  });

// How a dialog ends.
export const outcome = (isDone, text) => h("p", { key: "end", role: "status", class: isDone ? "outcome good" : "outcome bad" },
  h("b", null, isDone ? "Done." : "This failed."), h("span", null, masked(text)));

// Runs @commands in turn, until one fails.  A command's question is shown, and its answer runs that command again.
async function perform(commands, action, dialog, said = "") {
  const { body, close, signal } = dialog;
  let end = null;
  let question = null;
  let words = commands[0];
  const again = () => perform([[...words, question.option], ...commands.slice(commands.indexOf(words) + 1)], action, dialog, said);
  const lastLine = () => said.trim().split("\n").at(-1);
  const draw = () => body.words === commands && show(body,
    question ? h("p", { key: "question", role: "alert", class: "notice" }, question.error) :
      end ? outcome(!end.status, end.status ? end.error || lastLine() : action.outcome ?? lastLine()) :
        h("p", { key: "end", role: "status", class: "outcome" }, h("b", null, "Running …"), !action.result && h("span", null, masked(lastLine()))),
    !end && action.continues && [operations(words.find((word) => word.includes("/"))?.split("/")[0]),
      h("p", { key: "continues", class: "muted" }, action.continues)],
    end?.status === 0 && action.result ? action.result(said) :
      h("details", { key: "output", open: Boolean(question) || /^warning: /m.test(said) }, h("summary", null, "Command and output"),
        h("pre", { class: "command" }, line(words)), h("pre", { class: "output", tabindex: "0", "aria-label": "Output" }, masked(said))),
    h("div", { key: "buttons", class: "buttons" }, question && button("Continue", again, { key: "yes", class: "danger" }),
      button(question ? "Cancel" : "Close", close, { key: "close", class: !question && "main" })));
  body.words = commands;
  watch(draw, signal);
  draw();
  body.lastChild.lastChild.focus();
  let result;
  for (words of commands) {
    result = await run(words, { signal, merge: true, input: action.input, onText: (text) => { said += text; draw(); } });
    question = result.option ? result : null;
    if (!question) said += result.error;
    if (result.status) break;
  }
  end = result;
  model.actions++;
  if (!end.status) action.done?.();
  redraw();
}

// @action: title; effect; label of the button; isDangerous; words, the command's arguments, or commands, a list of
// such; outcome, what a success means, by default the last line of the output;
// result, which renders the output; continues, a note if closing the dialog does not stop it; done, called on
// success.  A dialog with controls has update(draw) instead, which returns those members that depend on the input:
// also fields, input, and isReady.  prepare(signal) runs once, before or while it is shown.
export function confirm(action) {
  return open(action.title, (dialog) => {
    const draw = () => {
      if (dialog.body.words) return;
      const now = { isReady: true, ...action, ...action.update?.(draw) };
      const commands = now.commands || [now.words];
      const onsubmit = (event) => {
        event.preventDefault();
        if (now.isReady) perform(commands, now, dialog);
      };
      show(dialog.body, h("form", { key: "form", onsubmit }, h("p", { key: "effect" }, marked(now.effect)), now.fields,
        now.isReady && h("div", { key: "commands" }, commands.map((words) => h("pre", { class: "command" }, line(words)))),
        h("div", { key: "buttons", class: "buttons" },
          h("button", { class: now.isDangerous ? "danger" : "main", disabled: !now.isReady, autofocus: !action.update }, now.label),
          button("Cancel", dialog.close))));
    };
    draw();
    action.prepare?.(dialog.signal).then(() => {
      draw();
      if (!dialog.signal.aborted) dialog.body.querySelector("[autofocus]:enabled, button:enabled")?.focus();
    });
  });
}

export const suggest = (words, label) => confirm({ title: "Run the suggested command?", words, label,
  effect: "If the advice names a cause to fix first, do that before." });

export const restart = (ref) => confirm({ title: "Restart " + ref, words: ["restart", ref], label: "Restart",
  outcome: "The containers of " + ref + " are being replaced.",
  effect: "Replaces the containers of " + ref + " one after the other. Services that start their new container " +
    "first keep serving requests; the others are interrupted for a moment." });

export function scale({ deployment, service, replicas, is_stateful: hasData }) {
  const ref = deployment + "/" + service;
  const values = { replicas: String(replicas) };
  confirm({ title: "Scale " + ref, label: "Scale",
    effect: "Starts or stops replicas until this number runs. It stays until you return to the number in the manifest " +
      "with `jaco scale " + ref + " --reset`.",
    update: (draw) => {
      const isRisky = hasData && values.replicas > Math.max(1, replicas);
      return { words: ["scale", ref, values.replicas], isDangerous: isRisky, outcome: ref + " is being scaled to " + values.replicas + ".",
        isReady: /^\d+$/.test(values.replicas) && (!isRisky || values.isSure),
        fields: [field("Replicas", values, "replicas", draw, { type: "number", min: 0, max: 1000, autofocus: true,
          onfocus: (event) => event.target.select() }),
        isRisky && [h("p", { key: "risk", class: "notice bad", role: "alert" }, service + " stores data, and scaling does not replicate it. " +
          "The replicas write to the same files, which destroys a database. With a placement in the manifest, those on other nodes start with empty volumes."),
        field("This service is not a database, and can run this way", values, "isSure", draw, { type: "checkbox" })]] };
    } });
}

export const stop = (name) => confirm({ title: "Stop " + name, words: ["stop", name], label: "Stop", outcome: name + " is stopping. Its data stays.",
  effect: "Stops all containers and jobs of " + name + ". It serves no requests until you start it again. Its data stays." });

export const start = (name) => confirm({ title: "Start " + name, words: ["start", name], label: "Start", outcome: name + " is starting.",
  effect: "Starts the containers of " + name + " again, and its jobs run at their times." });

export function remove(name) {
  const values = {};
  confirm({ title: "Delete " + name, label: "Delete", outcome: name + " is deleted.", isDangerous: true, done: () => { location.hash = "#/"; },
    effect: "Removes the containers, routes and revisions of " + name + ". Its backups stay.",
    update: (draw) => ({ words: ["delete", name, "--yes", values.volumes ? "--volumes" : "--wait"], isReady: values.name?.trim() === name,
      fields: [field("To confirm, type " + name, values, "name", draw, { autofocus: true }),
        field("Also delete the data in its volumes", values, "volumes", draw, { type: "checkbox",
          hint: values.volumes ? "This cannot be undone." : "The volumes stay, and a new deployment of this name uses them again." })] }) });
}

export const rollBack = (name, revision) => confirm({ title: "Roll back " + name + " to revision " + revision,
  words: ["rollback", name, "--to", String(revision)], label: "Roll back",
  effect: "Applies the files of revision " + revision + " as a new revision and replaces the containers that differ. " +
    "Data in volumes stays as it is. The result names each variable that returns or stays." });

export const runJob = (ref) => confirm({ title: "Run " + ref + " now", words: ["run", ref], label: "Run", outcome: ref + " has succeeded.",
  effect: "Runs the job once, now. Its schedule does not change.", continues: "Closing this dialog does not stop the job." });

export const renew = (domain) => confirm({ title: "Renew the certificate of " + domain, words: ["cert", "renew", domain],
  label: "Renew", effect: "Requests a new certificate now. The present one is served until it arrives." });

export const cordon = (node) => confirm({ title: "Cordon " + node, words: ["node", "cordon", node], label: "Cordon",
  effect: "Places no new replicas on " + node + ". Those that run there stay." });

export const uncordon = (node) => confirm({ title: "Uncordon " + node, words: ["node", "uncordon", node], label: "Uncordon",
  effect: "Places new replicas on " + node + " again. Replicas do not move back on their own." });
