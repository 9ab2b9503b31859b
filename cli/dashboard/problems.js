// SPDX-License-Identifier: Apache-2.0
// Lists conditions, each in one line with one button.  Cause, log lines and remedy unfold.
import { suggest } from "./actions.js";
import { backUp, promote, restore } from "./data.js";
import { button, h } from "./dom.js";
import { drain } from "./drain.js";
import { masked } from "./mask.js";
import { mayChange, mayManage, model, routesOf } from "./model.js";
import { age, distinctLines, marked } from "./words.js";

// The commands of remedies that get a button: their words before the argument, label, right, and own dialog.
const BUTTONS = [
  ["restart", "Restart", mayChange], ["start", "Start", mayChange], ["rollback", "Roll back", mayChange], ["run", "Run again", mayChange],
  ["scale", "Reset", mayChange, null, "--reset"], ["backup run", "Back up", mayChange, backUp],
  ["backup restore", "Dismiss", mayChange, null, "--cancel"], ["backup restore", "Restore", mayChange, null, "--missing"],
  ["backup restore", "Restore", mayChange, (ref) => ref.includes("/") ? restore(ref) : location.assign("#/" + ref + "/volumes")],
  ["promote", "Promote", mayChange, promote], ["promote", "Dismiss", mayChange, null, "--cancel"],
  ["volume move", "Dismiss", mayChange, null, "--cancel"], ["cert renew", "Renew", mayManage],
  ["maintenance", "End maintenance", mayChange, null, "off"], ["job enable", "Enable", mayChange],
  ["node uncordon", "Uncordon", mayManage], ["node drain", "Drain", mayManage, drain],
];

// The first command of the remedy that the user may run; otherwise a link to the deployment.
function buttonOf(one, isInside) {
  const link = (label, path) => h("a", { class: "button", href: "#/" + one.deployment + path, "aria-label": label + ": " + one.effect }, label);
  for (const { words: [program, ...words] } of one.commands || []) {
    if (program !== "jaco") continue;
    const logs = words.length === 2 && words[0] === "logs" && words[1].split("/").pop();
    if (logs && one.deployment) return link("Logs", logs === one.deployment ? "/logs" : "/logs/" + logs);
    // not while the remedy first offers to recover the writes
    if (words[0] === "loss" && words[1] === "dismiss" && one.commands.length === 1 && mayChange())
      return button("Dismiss", () => suggest(words, "Dismiss"), { "aria-label": "Dismiss: " + one.effect });
    for (const [start, label, may, dialog, option] of BUTTONS) {
      const target = words[start.split(" ").length] || "";
      const isName = target === target.toLowerCase() && !target.startsWith("-"); // not for the user to choose
      if (isName && words.join(" ") === [start, target, option].filter(Boolean).join(" ") && target && may())
        return button(label, () => dialog ? dialog(target) : suggest(words, label), { "aria-label": label + ": " + one.effect });
    }
  }
  return one.deployment && !isInside && link("Open", "");
}

function details(one, results) {
  const output = one.output && one.cause?.includes(": " + one.output) && one.output;
  const cause = output ? one.cause.replace(": " + output, "") : one.cause;
  return h("div", { class: "details" }, cause && h("p", null, h("b", null, "Cause: "), masked(cause)),
    output && h("pre", { class: "output" }, masked(distinctLines(output).join("\n"))),
    results.map((result) => h("p", null, h("b", null, "Effect: "), result.effect)),
    one.remedy ? h("p", null, !one.is_note && h("b", null, "To fix it: "), marked(one.remedy)) :
      !one.is_note && !one.is_fault && h("p", null, "No action needed: this resolves on its own."));
}

// What users notice of a fault: the failing requests that it causes, and the domains that no replica serves.
function reach(one) {
  const results = !one.is_fault || one.is_result || !one.deployment ? [] :
    model.conditions.filter((other) => other.kind === "requests" && other.is_result && other.deployment === one.deployment);
  const routes = one.is_fault && one.service ? routesOf(one.deployment).filter((route) => route.service === one.service && !route.ready) : [];
  return { one, results, domain: routes[0]?.domain,
    rank: one.is_fault && (one.kind === "requests" || routes.length) ? 0 : results.length ? 1 : 2 };
}

// Failing routes come first.  @isInside: this is the page of their deployment.
export function problems(label, conditions, isInside, limit) {
  return h("ul", { key: label, class: "problems", "aria-label": label }, conditions.map(reach).sort((a, b) => a.rank - b.rank).slice(0, limit)
    .map(({ one, results, domain }) => h("li", { key: one.key, class: one.is_fault && "fault" },
      h("details", null, h("summary", null, h("span", { class: "effect" }, one.effect), domain && h("span", { class: "tag" }, domain + " is down"),
        one.since && h("small", { class: "wide-only" }, age(one.since))), details(one, results)),
      buttonOf(one, isInside))));
}
