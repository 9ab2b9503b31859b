// SPDX-License-Identifier: Apache-2.0
// Subscribes to cluster updates and shows the page that the URL selects: "#/" or "#/DEPLOYMENT/TAB".
import { open } from "./actions.js";
import { deployment } from "./deployment.js";
import { button, h, show } from "./dom.js";
import { forgetLoad, takeLoad } from "./graph.js";
import { overview } from "./overview.js";
import { patched } from "./patch.js";
import { post } from "./run.js";
import { duration } from "./words.js";

const OLD_MS = 25000; // "load" comes every ten seconds
const RETRY_MS = 2000;

const byId = (id) => document.getElementById(id);
const isSession = location.pathname === "/"; // the user signed in at dashboard.domain
const model = { status: null, certs: [] };
let heard = 0; // time of the last update from the cluster
let isUp = true; // the cluster is responding
let isServed = true; // jaco dashboard is responding
let news = null;
let state = null; // as the server last sent it; patches refer to positions in its lists
let retry = 0;

function place() {
  return location.hash.replace(/^#\/?/, "").split("/").map(decodeURIComponent);
}

function draw() {
  if (!model.status || document.hidden) return;
  const [name, tab, rest] = place();
  show(byId("summary"), model.status.summary); // screen readers repeat text that is set again
  byId("summary").className = model.status.needs_action ? "bad" : "";
  document.title = (name ? name + " – " : "") + "JACO: " + model.status.summary;
  if (name) deployment(byId("main"), model, name, tab, rest);
  else overview(byId("main"), model);
}

function drawAge() {
  const isOld = !isUp || Date.now() - heard > OLD_MS;
  const why = isServed ? "The cluster is not responding."
		       : isSession ? "This node of the cluster is not responding."
			 : "jaco dashboard is not running. Start it again and open the new address.";
  show(byId("age"),
       h("span", {class : isOld ? "bad" : "muted"},
	 !heard  ? "Connecting …"
	 : isOld ? why + " This page shows the state from " + duration(Date.now() - heard) + " ago."
		 : "Live"));
  document.body.classList.toggle("old", heard > 0 && isOld);
}

function takeState(next) {
  state = next;
  Object.assign(model, state);
  heard = Date.now();
  isUp = isServed = true;
  draw();
  drawAge();
}

// A hidden page disconnects: browsers allow only six connections per host, across all tabs.
function follow() {
  news?.close();
  clearTimeout(retry);
  if (document.hidden) {
    document.title = "JACO";
    return;
  }
  news = new EventSource("news?patches");
  news.addEventListener("state", (event) => takeState(JSON.parse(event.data)));
  news.addEventListener("state-patch", (event) => takeState(patched(state, JSON.parse(event.data))));
  news.addEventListener("history", (event) => {
    forgetLoad();
    for (const { at, top } of JSON.parse(event.data)) takeLoad(top, model, at);
    draw();
  });
  news.addEventListener("signed-out", () => location.reload());
  news.addEventListener("load", (event) => {
    const load = JSON.parse(event.data);
    isUp = load.is_up;
    if (isUp) heard = Date.now();
    model.certs = load.certs?.items || [];
    if (load.top && model.status) takeLoad(load.top, model, Date.now());
    draw();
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
  const isSame = new URL(event.oldURL).hash.split("/")[1] === location.hash.split("/")[1];
  if (!isSame) byId("main").replaceChildren();
  draw();
  if (isSame) return;
  byId("main").focus({ preventScroll: true });
  scrollTo(0, 0);
});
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
follow();
