// SPDX-License-Identifier: Apache-2.0
// Lists, issues and revokes tokens.
import { confirm } from "./actions.js";
import { ACTIONS, actions, button, field, h, table, whenRead, wide } from "./dom.js";
import { secret } from "./mask.js";
import { fetched, mayManage, model } from "./model.js";
import { read } from "./run.js";
import { age, state } from "./words.js";

const RIGHTS = { "--read-only": "Read only", "": "Read and change", "--allow-privileged": "Read and change, with root on the nodes" };
const LIFETIMES = [["30d", "In 30 days"], ["1d", "In a day"], ["365d", "In a year"], ["", "Never"]];

function showToken(said) {
  const token = /[0-9a-f]{64}/.exec(said)?.[0] || said;
  const copy = ({ target }) => navigator.clipboard.writeText(token).then(() => "Copied", () => "Click the token, then copy it")
    .then((text) => { target.textContent = text; });
  return h("div", { key: "token" }, h("pre", { class: "output", "aria-label": "Token" }, secret(token)),
    button("Copy", copy, { own: (element) => element.append("Copy") }));
}

function issue() {
  const values = { name: "", rights: "--read-only", deployments: "", ttl: "30d" };
  confirm({ title: "Issue a token", label: "Issue", result: showToken, outcome: "The token is shown only now.",
    effect: "A token lets a person or a script use the cluster, on the command line and in the team's dashboard.",
    update: (draw) => ({ isReady: /^\w/.test(values.name.trim()),
      words: ["token", "issue", "--name", values.name.trim(), ...values.rights ? [values.rights] : [],
        ...values.deployments.split(/[\s,]+/).filter(Boolean).flatMap((name) => ["--deployment", name]), ...values.ttl ? ["--ttl", values.ttl] : []],
      fields: [field("Name", values, "name", draw, { autofocus: true, hint: "The audit log shows it." }),
        field("Rights", values, "rights", draw, { choices: Object.entries(RIGHTS).slice(0, model.user.allow_privileged ? 3 : 2) }),
        field("Only these deployments", values, "deployments", draw, { placeholder: "shop, shop-pr-*", hint: "Leave this empty for the whole cluster." }),
        field("Expires", values, "ttl", draw, { choices: LIFETIMES })] }) });
}

const revoke = (name) => confirm({ title: "Revoke the token of " + name, label: "Revoke", isDangerous: true, words: ["token", "revoke", name],
  effect: "Its connections and sessions end at once. This cannot be undone." + (name === model.user.identity ? " You are signed in with this token." : "") });

function cells(token) {
  const expires = Date.parse(token.expires);
  const ended = token.revoked ? "revoked" : expires > 0 && expires < Date.now() && "expired";
  return [token.identity, [RIGHTS[token.read_only ? "--read-only" : token.allow_privileged ? "--allow-privileged" : ""],
    h("small", null, token.deployments ? "only " + token.deployments.join(", ") : "the whole cluster")],
  wide([age(token.created), token.created_by && h("small", null, "by " + token.created_by)]), ended ? state(ended, "idle") : expires > 0 ? age(expires) : "never",
  actions(!ended && mayManage() && button("Revoke", () => revoke(token.identity), { class: "risky", "aria-label": "Revoke " + token.identity }))];
}

export const tokens = () => [h("div", { key: "head", class: "head" }, h("h2", null, "Tokens"), mayManage() && button("Issue a token", issue, { class: "main" })),
  whenRead(fetched("tokens", "", (signal) => read(["token", "list"], { signal }), 29000), (all) =>
    table("Tokens", ["Name", "Rights", wide("Issued"), "Expires", ACTIONS], all.toSorted((a, b) => Boolean(a.revoked) - Boolean(b.revoked))
      .map((token) => ({ key: token.identity, cells: cells(token) }))))];
