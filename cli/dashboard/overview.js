// SPDX-License-Identifier: Apache-2.0
// The overview page: problems, then deployments, nodes, certificates and backups.
import { cordon, drain, remedyOf, renew, start, uncordon } from "./actions.js";
import { button, h, show, table } from "./dom.js";
import { graph, since } from "./graph.js";
import { run } from "./run.js";
import { age, bytes, marked, percent, plural, rate, state } from "./words.js";

const PROBLEMS_MAX = 6;
const view = { filter: "", allProblems: false, backups: null };

const matches = (...texts) => texts.join(" ").toLowerCase().includes(view.filter);

// Returns a deployment's state as [label, style, sort rank].
export function stateOf(model, row) {
  const isFaulty = model.conditions.some((one) => one.deployment === row.name && one.is_fault);
  if (model.services.some((one) => one.deployment === row.name && one.is_stopped)) return ["stopped", "idle", 3];
  if (row.ready + (row.old_ready || 0) === 0 && row.wanted && isFaulty) return ["down", "bad", 0];
  if (row.status === "failed") return ["failed", "bad", 0];
  if (isFaulty || row.needs_look) return ["needs attention", "soon", 1];
  return row.status === "active" ? ["active", "good", 4] : [row.status === "pending" ? "starting" : row.status, "soon", 2];
}

export function problem(one) {
  const remedy = one.remedy || "";
  return h("li", { key: one.key, class: one.is_fault && !one.is_result && "fault" },
    h("h3", null, one.deployment ? h("a", { href: "#/" + one.deployment }, one.effect) : one.effect),
    one.cause && h("p", null, one.cause),
    remedy ? h("p", null, one.is_note ? "" : "To fix it: ", remedyOf(remedy, one.deployment)) :
      !one.is_note && !one.is_fault && h("p", null, "No action needed: this resolves on its own."));
}

const folded = (key, title, list) => list.length > 0 && h("details", { key, class: "notes" }, h("summary", null, title),
  h("ul", { class: "problems" }, list.map(problem)));

// Transient conditions and notes about deliberate settings are collapsed, since they need no action.
function problems(model, redraw) {
  const found = model.conditions.filter((one) => matches(one.effect, one.cause, one.deployment, one.node));
  const all = found.filter((one) => one.is_fault && !one.is_result);
  const passing = found.filter((one) => !one.is_note && !one.is_result && !one.is_fault);
  const notes = found.filter((one) => one.is_note);
  const shown = view.allProblems ? all : all.slice(0, PROBLEMS_MAX);
  return [all.length > 0 && h("section", { key: "problems", "aria-labelledby": "problems-title" },
    h("h2", { id: "problems-title" }, plural(all.length, "problem")),
    h("ul", { class: "problems" }, shown.map(problem)),
    all.length > shown.length && button("Show " + plural(all.length - shown.length, "more problem"), () => {
      view.allProblems = true;
      redraw();
    })),
  folded("passing", passing.length + " in progress", passing), folded("notes", plural(notes.length, "note"), notes)];
}

export function links(model, name) {
  const routes = (model.status.routes || []).filter((route) => route.deployment === name && route.service);
  return [...new Map(routes.map((route) => [route.domain + route.path, route])).values()].map((route) =>
    h("a", { key: route.domain + route.path, href: (route.tls === "off" ? "http://" : "https://") + route.domain + route.path,
      target: "_blank", rel: "noreferrer" }, route.domain + (route.path === "/" ? "" : route.path)));
}

const address = (model, row, is) => is[0] === "stopped" ? button("Start", () => start(row.name), { "aria-label": "Start " + row.name }) :
  links(model, row.name).slice(0, 2);

function deployments(model) {
  const all = (model.status.deployments || []).map((row) => ({ row, is: stateOf(model, row) }));
  const rows = all.filter(({ row, is }) => matches(row.name, is[0], ...(model.status.routes || [])
    .filter((route) => route.deployment === row.name).map((route) => route.domain)))
    .sort((a, b) => a.is[2] - b.is[2] || a.row.name.localeCompare(b.row.name));
  const began = since();
  return h("section", { key: "deployments", "aria-labelledby": "deployments-title" },
    h("h2", { id: "deployments-title" }, "Deployments"),
    !all.length && h("p", null, "None yet. To deploy an application, run ", h("code", null, "jaco apply"), " beside its compose.yaml."),
    all.length > 0 && !rows.length && h("p", null, "None matches the filter."),
    rows.length > 0 && table("Deployments", ["Name", "State", "Replicas", ...["CPU", "Memory", "Requests/s", "Errors/s"]
      .map((content) => ({ class: "wide-only", content })), { class: "beside", content: "Address" }],
    rows.map(({ row, is }) => ({ key: row.name, cells: [
      [h("a", { href: "#/" + row.name }, row.name), h("span", { class: "below" }, address(model, row, is))],
      state(...is),
      row.ready + " of " + row.wanted,
      { class: "wide-only", content: graph("deployment " + row.name, "cpu", 10, percent) },
      { class: "wide-only", content: graph("deployment " + row.name, "memory", 1, bytes) },
      { class: "wide-only", content: graph("deployment " + row.name, "requests", 1, rate) },
      { class: "wide-only", content: graph("deployment " + row.name, "failures", 1, rate) },
      { class: "beside links", content: address(model, row, is) }] }))),
    Number.isFinite(began) && rows.length > 0 && h("p", { class: "muted wide-only" }, "Graphs show the load since " + new Date(began).toLocaleTimeString([], { hour: "2-digit", minute: "2-digit", hourCycle: "h23" }) + "."));
}

function nodes(model) {
  const rows = model.nodes.filter((node) => matches(node.node));
  return rows.length > 0 && h("section", { key: "nodes", "aria-labelledby": "nodes-title" },
    h("h2", { id: "nodes-title" }, "Nodes"),
    table("Nodes", ["Name", "State", "Replicas", { class: "wide-only", content: "CPU" },
      { class: "wide-only", content: "Memory" }, { class: "wide-only", content: "Version" }, "Actions"],
    rows.map((node) => {
      const fault = model.conditions.some((one) => one.node === node.node && !one.is_note);
      const word = node.liveness === "unreachable" ? "unreachable" : node.intent !== "active" ? node.intent :
        fault ? "needs attention" : "ready";
      return { key: node.node, cells: [node.node, state(word),
        String((model.status.replicas || []).filter((row) => row.node === node.node).length),
        { class: "wide-only", content: graph("node " + node.node, "cpu", 100, percent) },
        { class: "wide-only", content: graph("node " + node.node, "memory", 1, bytes) },
        { class: "wide-only", content: node.version },
        h("span", { class: "buttons" }, node.intent === "active" ?
          [button("Cordon", () => cordon(node.node), { key: "cordon", "aria-label": "Cordon " + node.node }),
            button("Drain", () => drain(node.node), { key: "drain", "aria-label": "Drain " + node.node })] :
          button("Uncordon", () => uncordon(node.node), { key: "uncordon", "aria-label": "Uncordon " + node.node }))] };
    })));
}

const certificateTable = (title, rows) => table(title, ["Domain", "State", "Expires", "Actions"], rows.map((cert) => ({ key: cert.domain, cells: [
  cert.domain, [state(cert.state), cert.message && h("small", { class: "wide-only" }, marked(cert.message))], new Date(cert.not_after) > 0 ? age(cert.not_after) : "–",
  cert.environment === "own" ? "–" : button("Renew", () => renew(cert.domain), { "aria-label": "Renew " + cert.domain })] })));

// Valid certificates are collapsed behind a summary line.
function certificates(model) {
  const rows = (model.certs || []).filter((cert) => matches(cert.domain)).sort((a, b) => a.not_after.localeCompare(b.not_after));
  const valid = rows.filter((cert) => cert.state === "valid" && !cert.message);
  const others = rows.filter((cert) => !valid.includes(cert));
  return rows.length > 0 && h("section", { key: "certificates", "aria-labelledby": "certificates-title" },
    h("h2", { id: "certificates-title" }, "Certificates"),
    others.length > 0 && certificateTable("Certificates that need attention", others),
    valid.length > 0 && h("details", { key: "valid" }, h("summary", null, plural(valid.length, "valid certificate"), ", the next expires ", age(valid[0].not_after)),
      certificateTable("Valid certificates", valid)));
}

function backups(model, redraw) {
  const load = async () => {
    view.backups = "Reading the backups …";
    redraw();
    const { text, error } = await run(["backup", "list"]);
    view.backups = text.trim() === "none" ? "There are no backups. To set them up, run jaco backup setup." : text + error;
    redraw();
  };
  return h("section", { key: "backups", "aria-labelledby": "backups-title" }, h("h2", { id: "backups-title" }, "Backups"),
    view.backups && h("pre", { class: "output", tabindex: "0", role: "status", "aria-label": "Backups" }, view.backups),
    button(view.backups ? "Read again" : "Show backups", load));
}

export function overview(parent, model) {
  const redraw = () => overview(parent, model);
  show(parent, h("p", { key: "filter", class: "filter" }, h("label", { for: "filter" }, "Filter"), h("input", { id: "filter", type: "search", value: view.filter,
    placeholder: "Name, domain or state", oninput: (event) => { view.filter = event.target.value.trim().toLowerCase(); redraw(); } })),
  problems(model, redraw), deployments(model), nodes(model), certificates(model), backups(model, redraw));
}
