// SPDX-License-Identifier: Apache-2.0
// Creates a deployment from a pasted compose file.  The form writes its jaco.yaml.
import { bareDomain, quoted, routeLines } from "./amend.js";
import { button, field, h } from "./dom.js";
import { drafts, dropPlan, planner, withFiles } from "./manifest.js";
import { fetched, findDeployment, redraw } from "./model.js";
import { read } from "./run.js";

const KEY = "-"; // among the drafts; no deployment has this name
const BACKENDS = /postgres|postgis|mysql|mariadb|mongo|redis|valkey|memcached|rabbitmq/;

// The first port in the container that @service names, or undefined.
function portOf(service) {
  const [first] = [...service?.ports || [], ...service?.expose || []];
  return /(\d+)(?:-\d+)?(?:\/tcp)?$/.exec(first?.target ?? first ?? "")?.[1];
}

// The services of the compose file, with the most likely target of a domain first.
async function readServices({ compose, variables }, signal) {
  if (!compose.trim()) return [];
  const [words, input] = withFiles("config", { compose, variables, jaco: "deployment: new\n" });
  const { services } = await read(words, { ...input, signal });
  const rank = ({ image, port }) => 2 * BACKENDS.test(image) + !port;
  return Object.entries(services || {}).map(([name, one]) => ({ name, image: one?.image, port: portOf(one) })).sort((a, b) => rank(a) - rank(b));
}

const overlay = (values, route) => "deployment: " + quoted(values.name) + "\n" + (values.domain && routeLines({ ...values, ...route })) + values.more;

// Why @draft cannot be planned; "" if it is only incomplete.  Otherwise null.
function obstacle({ compose, name }) {
  if (findDeployment(name)) return "There is already a deployment " + name + ". Choose another name, or edit its manifest.";
  return compose.trim() && name ? null : "";
}

const EMPTY = { compose: "", variables: "", name: "", domain: "", isSecure: true, more: "" };

export function create() {
  const draft = drafts.get(KEY) || { ...EMPTY };
  const changed = () => {
    drafts.set(KEY, draft);
    dropPlan(draft);
  };
  const values = { ...draft, name: draft.name.trim(), domain: bareDomain(draft.domain) };
  const { value: services = [], isBusy } = fetched("services", draft.compose + draft.variables, (signal) => readServices(values, signal));
  const target = services.find((one) => one.name === draft.chosen) || services[0];
  const route = { service: target?.name || "", port: draft.port ?? target?.port ?? "80" };
  const chooseService = () => {
    Object.assign(draft, { chosen: route.service, port: undefined });
    changed();
  };
  const choosePort = () => {
    draft.port = route.port;
    changed();
  };
  const jaco = overlay(values, route);
  const why = draft.step?.busy ? null : obstacle(values);
  const done = () => {
    drafts.delete(KEY);
    location.hash = "#/" + values.name;
  };
  return [h("div", { key: "head", class: "head" }, h("h2", null, "New deployment")), h("div", { key: "form", class: "files create" },
    h("div", null, field("Compose file", draft, "compose", changed, { id: "compose", rows: 20, placeholder: "services:\n  web:\n    image: nginx:1.27",
      hint: "Paste it unchanged. A directory such as ./data becomes a volume. Its images must be in a registry or on a node." }),
    (draft.variables || /\$\{?\w/.test(draft.compose)) && field("Variables", draft, "variables", changed, { rows: 4, placeholder: "NAME=value",
      hint: "Values for the variables in the file, as in .env." })),
    h("div", null, field("Name", draft, "name", changed, { placeholder: "shop", hint: "Lower-case letters, digits and hyphens." }),
      field("Domain", draft, "domain", changed, { placeholder: "shop.example.com", inputmode: "url", hint: "Optional. Its DNS record must point to the nodes." }),
      values.domain && [h("div", { key: "target", class: "row" },
        field("Service", route, "service", chooseService, { choices: services.map((one) => [one.name, one.name]) }),
        field("Port in the container", route, "port", choosePort, { type: "number", min: 1, max: 65535 })),
      field("HTTPS, with an automatic certificate", draft, "isSecure", changed, { type: "checkbox" })],
      h("details", { key: "more" }, h("summary", null, "jaco.yaml"), h("pre", { class: "output" }, jaco),
        field("More settings", draft, "more", changed, { rows: 4, placeholder: "backup: {databases: [db]}" })))),
  why && h("p", { key: "why", class: "notice bad", role: "alert" }, why),
  planner(draft, why === null && !isBusy && { compose: draft.compose, variables: draft.variables, jaco }, values.name, done,
    drafts.has(KEY) && button("Discard", () => { drafts.delete(KEY); redraw(); }))];
}
