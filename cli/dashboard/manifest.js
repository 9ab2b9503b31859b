// SPDX-License-Identifier: Apache-2.0
// Shows and edits the files of a deployment, and applies files after showing their plan.
import { button, field, h, table, whenRead, wide } from "./dom.js";
import { conceal, hasBrokenPlaceholder, masked, reveal } from "./mask.js";
import { fetched, mayChange, model, redraw, servicesOf } from "./model.js";
import { parse, read, run } from "./run.js";

export const drafts = new Map(); // unsaved files, by deployment; they contain passwords, so only in memory

// The arguments and the input of a command that reads @files: {compose, jaco, variables}.
export const withFiles = (command, files, ...more) => [
  [command, "--jaco", "/dev/fd/3", "-f", "-", ...more, ...files.variables !== undefined ? ["--env-file", "/dev/fd/4"] : []],
  { input: files.compose, file: files.jaco, variables: files.variables }];

const APPENDED = /^# The rest is the cluster's: [^]*/m; // VOLUME_APPENDED_MARK of raftd; an apply refuses what follows it

// The files of the current revision.  They are already interpolated, so their dollar signs are literal.
export async function readFiles(name, signal) {
  const { literal } = await read(["get", "deployment", name], { signal });
  return { revision: literal.number, jaco: literal.jaco, compose: literal.compose.replace(APPENDED, "").replaceAll("$", "$$$$") };
}

const output = (label, text, role) => h("pre", { key: label, class: "output", tabindex: "0", role, "aria-label": label }, masked(text));

// Messages refer to the descriptors; show the names of the files instead.
export const findings = (label, text) => output(label, text.replaceAll("/dev/fd/3", "jaco.yaml").replaceAll("/dev/fd/4", "variables")
  .replace(/(^|\s)-:(?=\d)/g, "$1compose.yaml:"), "alert");

// Call when the files of @draft change.
export function dropPlan(draft) {
  draft.step = null;
  redraw();
}

// Resolves to {files, plan, said}.  Without a plan, said has the errors.
export async function readPlan(files) {
  const [words, input] = withFiles("diff", files);
  // the table explains errors better than JSON does
  const { text, status } = await run([...words, "-o", "json"], input);
  const { error } = await run(words, input);
  return { plan: status ? null : parse(text), said: error, files };
}

export const planTable = (plan) => !plan.changed ? h("p", null, "Nothing would change.") :
  table("Plan", ["Change", "Object", "Effect", wide("Fields")], (plan.changes || []).map((one, i) => ({ key: i,
    cells: [one.kind, one.object, one.effect || "–", wide((one.fields || []).join(", ") || "–")] })));

// Says what would undo a change that is made here.
export const origin = (name, advice) => servicesOf(name).some((one) => one.is_pushed) ?
  h("p", { key: "origin", class: "notice" }, name + " is deployed from Git. The next push undoes a change that you make here.", advice) :
  h("p", { key: "origin", class: "muted" }, "A later ", h("code", null, "jaco apply"), " from your own files undoes a change that you make here.", advice);

async function makePlan(draft, files) {
  const step = draft.step = { busy: "Making the plan …" };
  redraw();
  Object.assign(step, await readPlan(files), { busy: null });
  redraw();
  document.getElementById("plan")?.focus();
}

// Would the plan harm data?  Its warnings say how.
const hasQuestion = (plan) => plan.questions?.some((one) => one.open);

async function apply(draft, done) {
  const { plan, files } = draft.step;
  const step = draft.step = { busy: "Applying …" };
  redraw();
  const { status, error } = await run(...withFiles("apply", files, "--plan", plan.plan, ...hasQuestion(plan) ? ["--no-adopt"] : []));
  Object.assign(step, { busy: null, said: error });
  model.actions++;
  if (!status) done(draft.step !== step);
  redraw();
}

// The button that makes the plan for @files, and the plan.  @done is called once it is applied, with true if the files
// were edited meanwhile.
export function planner(draft, files, name, done, ...buttons) {
  const { plan, said, busy } = draft.step || {};
  return [h("p", { key: "make", class: "buttons" }, button("Show plan", () => busy || makePlan(draft, files), { class: !plan && "main", disabled: !files }),
    buttons, h("span", { role: "status" }, busy)),
  draft.step && !busy && h("section", { key: "plan", "aria-labelledby": "plan" }, h("h3", { id: "plan", tabindex: "-1" }, plan ? "Plan" : "Nothing was applied"),
    said && findings(plan ? "Warnings" : "Errors", said),
    plan && (plan.deployment !== name ? h("p", { class: "notice bad" }, "These files describe another deployment: " + plan.deployment + ".") :
      [planTable(plan), plan.changed && h("p", { class: "buttons" }, button(hasQuestion(plan) ? "Apply anyway" : "Apply this plan",
        () => apply(draft, done), { class: hasQuestion(plan) ? "danger" : "main" }))]))];
}

function editor({ name, revision }, draft) {
  const changed = () => dropPlan(draft);
  const discard = () => {
    drafts.delete(name);
    redraw();
  };
  const done = (isEdited) => {
    if (isEdited) return;
    drafts.delete(name);
    location.hash = "#/" + name;
  };
  const files = { compose: reveal(draft.compose, draft.hidden), jaco: reveal(draft.jaco, draft.hidden) };
  const isBroken = draft.hidden.length > 0 && hasBrokenPlaceholder(draft.compose + "\n" + draft.jaco, draft.hidden);
  const showPasswords = () => {
    Object.assign(draft, files, { hidden: [] });
    redraw();
  };
  return [draft.revision < revision && h("p", { key: "old", class: "notice bad", role: "alert" }, "You are editing revision " + draft.revision +
      ", but revision " + revision + " was applied since. Applying your files undoes its changes."),
    h("div", { key: "files", class: "files" }, field("compose.yaml", draft, "compose", changed, { id: "compose", rows: 22 }),
      field("jaco.yaml", draft, "jaco", changed, { id: "jaco", rows: 22 })),
    draft.hidden.length > 0 && h("p", { key: "hidden", class: isBroken ? "notice bad" : "muted", role: "status" }, isBroken ?
      "A hidden password was only partly replaced. Delete the rest of its placeholder, or undo the edit." :
      "A placeholder such as •••1••• keeps its password. To change the password, replace the placeholder."),
    planner(draft, !isBroken && files, name, done, button("Discard changes", discard),
      draft.hidden.length > 0 && button("Show passwords", showPasswords))];
}

export function manifest(row) {
  const draft = drafts.get(row.name);
  const edit = (files) => {
    const hidden = [];
    drafts.set(row.name, { revision: files.revision, compose: conceal(files.compose, hidden), jaco: conceal(files.jaco, hidden), hidden });
    redraw();
    document.getElementById("compose").focus();
  };
  const viewer = (files) => [mayChange() && h("p", { key: "edit", class: "buttons" }, button("Edit", () => edit(files))),
    h("div", { key: "shown", class: "files" }, ["compose", "jaco"].map((which) =>
      h("div", null, h("h3", null, which + ".yaml"), output(which + ".yaml", files[which]))))];
  return h("div", { key: "manifest" }, h("p", { key: "about" }, "The files of the current revision, with all variables filled in. ",
    !mayChange() && "Your token does not get their values."), mayChange() && origin(row.name),
  draft ? editor(row, draft) : whenRead(fetched("files " + row.name, row.revision, (signal) => readFiles(row.name, signal)), viewer));
}
