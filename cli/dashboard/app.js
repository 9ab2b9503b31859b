// SPDX-License-Identifier: Apache-2.0
// Subscribes to cluster updates and shows the page that the URL selects: "#/", "#/-/PAGE" or "#/DEPLOYMENT/TAB".
import { open } from "./actions.js";
import { create } from "./create.js";
import { data } from "./data.js";
import { deployment } from "./deployment.js";
import { button, h, show } from "./dom.js";
import { events } from "./events.js";
import { graphs } from "./graphs.js";
import { recentLoad } from "./load.js";
import { closeLogs } from "./logs.js";
import { drafts } from "./manifest.js";
import { findDeployment, mayCreate, model, redraw, seesCluster, sweep, watch } from "./model.js";
import { nodeTable } from "./nodes.js";
import { overview } from "./overview.js";
import { patched } from "./patch.js";
import { explain, post } from "./run.js";
import { tokens } from "./tokens.js";
import { duration } from "./words.js";

const OLD_MS = 25000; // "load" comes every ten seconds
const RETRY_MS = 2000;

const titled = (title, ...content) => [h("div", { key: "head", class: "head" }, h("h2", null, title)), content];
const PAGES = [
  { id: "", title: "Overview", draw: overview },
  { id: "nodes", title: "Nodes", may: seesCluster, draw: () => titled("Nodes", nodeTable(model.nodes, recentLoad().value), graphs()) },
  { id: "data", title: "Data", draw: () => titled("Data", data()) },
  { id: "events", title: "Events", draw: () => titled("Events", events()) },
  { id: "tokens", title: "Tokens", may: seesCluster, draw: tokens },
  { id: "new", may: mayCreate, draw: create },
];

const byId = (id) => document.getElementById(id);
const isSession = location.pathname === "/"; // the user signed in at dashboard.domain
let heard = 0; // time of the last update from the cluster
let isUp = true; // the cluster is responding
let isServed = true; // jaco dashboard is responding
let isDrawing = false;
let news = null;
let state = null; // as the server last sent it; patches refer to positions in its lists
let retry = 0;

// No name needs escaping.
const place = (hash) => hash.replace(/^#\/?/, "").split("/");

function drawHeader(pages, page, name) {
  const { identity, read_only: isReader, deployments } = model.user;
  const limits = [isReader && "read-only", deployments && "only " + deployments.join(", ")].filter(Boolean).join(", ");
  show(byId("cluster"), model.cluster);
  show(byId("pages"), pages.filter((one) => one.title).map((one) =>
    h("a", { key: one.id, href: one.id ? "#/-/" + one.id : "#/", "aria-current": one === page && "page" }, one.title)));
  show(byId("summary"), model.status.summary); // screen readers repeat text that is set again
  Object.assign(byId("summary"), { className: model.status.needs_action ? "bad" : "", title: model.status.summary });
  show(byId("user"), identity, limits && h("small", null, " (" + limits + ")"));
  document.title = (name ? name + " – " : "") + "JACO: " + model.status.summary;
}

// Removing a focused element can cause an event that asks for another redraw; that one is skipped.
function draw() {
  if (!model.status || document.hidden || isDrawing) return;
  const [name, tab, rest] = place(location.hash);
  isDrawing = true;
  try {
    const pages = PAGES.filter((one) => !one.may || one.may());
    const page = name && name !== "-" ? null : pages.find((one) => one.id === tab) || pages[0];
    drawHeader(pages, page, !page && name);
    show(byId("main"), page ? page.draw() : deployment(name, tab, rest));
  } catch (error) {
    closeLogs(true);
    show(byId("main"), h("p", { key: "broken", class: "notice bad", role: "alert" }, explain(error)));
  }
  isDrawing = false;
  sweep();
}

function drawAge() {
  const isOld = heard > 0 && (!isUp || Date.now() - heard > OLD_MS);
  const why = isServed ? "The cluster is not responding." : isSession ? "This node of the cluster is not responding." :
    "jaco dashboard is not running. Start it again and open the new address.";
  show(byId("age"), isOld ? [why, h("span", { "aria-hidden": "true" }, " This page shows the state from " + duration(Date.now() - heard) + " ago.")] :
    !heard && "Connecting …");
  document.body.classList.toggle("old", isOld);
}

function takeState(next) {
  state = next;
  Object.assign(model, state);
  for (const [name, draft] of drafts) if (draft.revision && !findDeployment(name)) drafts.delete(name);
  heard = Date.now();
  isUp = isServed = true;
  redraw();
  drawAge();
}

// A hidden page disconnects: browsers allow only six connections per host, across all tabs.
function follow() {
  news?.close();
  clearTimeout(retry);
  if (document.hidden) {
    document.title = "JACO";
    closeLogs(false);
    return;
  }
  news = new EventSource("news?patches");
  news.addEventListener("state", (event) => takeState(JSON.parse(event.data)));
  news.addEventListener("state-patch", (event) => takeState(patched(state, JSON.parse(event.data))));
  news.addEventListener("signed-out", () => {
    drafts.clear();
    location.reload();
  });
  news.addEventListener("load", (event) => {
    const load = JSON.parse(event.data);
    isUp = load.is_up;
    if (isUp) heard = Date.now();
    model.certs = load.certs?.items || [];
    redraw();
    drawAge();
  });
  news.onerror = () => {
    isUp = isServed = false;
    drawAge();
    news.close();
    retry = setTimeout(follow, RETRY_MS);
  };
}

// Switching tabs within a deployment keeps the focus on the tab's link.
addEventListener("hashchange", (event) => {
  const [before] = place(new URL(event.oldURL).hash);
  const isSame = before !== "-" && before === place(location.hash)[0];
  closeLogs(true);
  if (!isSame) byId("main").replaceChildren();
  draw();
  if (isSame) return;
  if (!document.querySelector("dialog")) byId("main").focus({ preventScroll: true });
  scrollTo(0, 0);
});
addEventListener("beforeunload", (event) => { if (drafts.size) event.preventDefault(); });
byId("sign-out").hidden = !isSession;
byId("sign-out").addEventListener("click", async () => {
  const answer = await post("sign-out", "").catch(() => null);
  if (answer?.ok) location.reload();
  else open("You are still signed in", ({ body, close }) => show(body, h("p", null, "The cluster is not responding. Try again."),
    h("div", { class: "buttons" }, button("Close", close, { class: "main" }))));
});
document.querySelector(".skip").addEventListener("click", (event) => {
  event.preventDefault(); // the URL fragment selects a page, not an anchor
  byId("main").focus();
});
document.addEventListener("visibilitychange", follow);
setInterval(drawAge, 1000);
watch(draw);
follow();
