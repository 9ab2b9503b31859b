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
import { closeLogs, resumeLogs } from "./logs.js";
import { drafts } from "./manifest.js";
import { findDeployment, mayCreate, model, redraw, seesCluster, sweep, watch } from "./model.js";
import { nodeTable } from "./nodes.js";
import { overview } from "./overview.js";
import { patched } from "./patch.js";
import { explain, post } from "./run.js";
import { tokens } from "./tokens.js";
import { duration } from "./words.js";

const FIRST_MS = 25000; // for the first event
const SILENT_MS = 8000; // "beat" comes every two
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
let heard = 0; // when the state was last known to be current
let link = "connecting"; // or "up"; or what is not responding: "cluster", or the "server" of this page
let patience = FIRST_MS;
let isDrawing = false;
let news = null;
let state = null; // as the server last sent it; patches refer to positions in its lists
let timer = 0; // until the next attempt, or until the server counts as lost

// No name needs escaping.
const place = (hash) => hash.replace(/^#\/?/, "").split("/");

function drawHeader(pages, page) {
  const { identity, read_only: isReader, deployments } = model.user;
  const limits = [isReader && "read-only", deployments && "only " + deployments.join(", ")].filter(Boolean).join(", ");
  show(byId("cluster"), model.cluster);
  show(byId("pages"), pages.filter((one) => one.title).map((one) =>
    h("a", { key: one.id, href: one.id ? "#/-/" + one.id : "#/", "aria-current": one === page && "page" }, one.title)));
  show(byId("user"), identity, limits && h("small", null, " (" + limits + ")"));
}

// Removing a focused element can cause an event that asks for another redraw; that one is skipped.
function draw() {
  if (!model.status || document.hidden || isDrawing) return;
  const [name, tab, rest] = place(location.hash);
  isDrawing = true;
  try {
    const pages = PAGES.filter((one) => !one.may || one.may());
    const page = name && name !== "-" ? null : pages.find((one) => one.id === tab) || pages[0];
    drawHeader(pages, page);
    show(byId("main"), page ? page.draw() : deployment(name, tab, rest));
  } catch (error) {
    closeLogs(true);
    show(byId("main"), h("p", { key: "broken", class: "notice bad", role: "alert" }, explain(error)));
  }
  isDrawing = false;
  sweep();
}

// The verdict on the cluster is shown only while it is current.
function drawVerdict() {
  if (document.hidden) return;
  const [name] = place(location.hash);
  const isLost = link === "cluster" || link === "server";
  const verdict = link === "up" ? model.status.summary : isLost ? "no connection: state unknown" : "connecting …";
  const why = link === "cluster" ? "The cluster is not responding." : isSession ? "This node of the cluster is not responding." :
    "jaco dashboard is not responding. If it has ended, start it again and open the new address.";
  show(byId("summary"), verdict.replace(/^(all is well): .*/, "$1")); // screen readers repeat text that is set again
  Object.assign(byId("summary"), { className: isLost || link === "up" && model.status.needs_action ? "bad" : link, title: verdict });
  document.title = (name && name !== "-" ? name + " – " : "") + "JACO: " + verdict;
  show(byId("age"), isLost && [h("b", null, why), heard > 0 && h("span", { "aria-hidden": "true" },
    " This page shows the state from " + duration(Date.now() - heard) + " ago."), " Reconnecting …"]);
  document.body.classList.toggle("old", isLost);
}

function setLink(next) {
  if (next === "up") heard = Date.now();
  if (next === "up" && (link === "cluster" || link === "server")) { // what the views have read is as old
    model.actions++;
    resumeLogs();
  }
  link = next;
  drawVerdict();
}

function takeState(next) {
  state = next;
  Object.assign(model, state);
  model.status = { ...state.status, replicas: Object.values(state.replicas).flat() };
  for (const [name, draft] of drafts) if (draft.revision && !findDeployment(name)) drafts.delete(name);
  setLink(state.is_current === false ? "cluster" : "up");
  redraw();
}

function after(ms, action) {
  clearTimeout(timer);
  timer = setTimeout(action, ms);
}

// A server that loses power does not close the connection.
function lose() {
  news.close();
  setLink("server");
  after(RETRY_MS, follow);
}

// A hidden page disconnects: browsers allow only six connections per host, across all tabs.
function follow() {
  const on = (name, take) => news.addEventListener(name, (event) => {
    take(JSON.parse(event.data));
    after(patience, lose);
  });
  news?.close();
  clearTimeout(timer);
  if (link === "up") setLink("connecting");
  if (document.hidden) {
    document.title = "JACO";
    closeLogs(false);
    return;
  }
  drawVerdict();
  after(patience = FIRST_MS, lose);
  news = new EventSource("news?patches=2"); // a node of level 58 sends another form without it
  news.onerror = lose;
  on("state", takeState);
  on("state-patch", (patch) => takeState(patched(state, patch)));
  on("beat", (beat) => {
    heard = Date.now() - beat.age_ms;
    patience = SILENT_MS;
  });
  on("load", (load) => {
    model.certs = load.certs?.items || [];
    redraw();
  });
  news.addEventListener("signed-out", () => {
    drafts.clear();
    location.reload();
  });
}

// Switching tabs within a deployment keeps the focus on the tab's link.
addEventListener("hashchange", (event) => {
  const [before] = place(new URL(event.oldURL).hash);
  const isSame = before !== "-" && before === place(location.hash)[0];
  closeLogs(true);
  if (!isSame) byId("main").replaceChildren();
  draw();
  drawVerdict();
  document.querySelector(".tabs [aria-current]")?.scrollIntoView({ block: "nearest", inline: "center" });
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
setInterval(drawVerdict, 1000);
watch(draw);
follow();
