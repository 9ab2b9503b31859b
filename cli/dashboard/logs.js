// SPDX-License-Identifier: Apache-2.0
// Shows and downloads the logs of a deployment's services, or of one replica, in chronological order.
import { button, controls, field, h, printable, show, toggles } from "./dom.js";
import { findSecrets, secretElement } from "./mask.js";
import { redraw, serviceNames } from "./model.js";
import { picker, range, rangeKey, since } from "./range.js";
import { parse, run } from "./run.js";
import { restyle, styled } from "./style.js";
import { clock } from "./words.js";

const LINES_MAX = 3000;
const DOWNLOAD_MAX = 100e6; // characters
const PARTS_MAX = 200; // colour changes that are shown in one line
const STYLE = /\x1b\[(?:([\d;:]{0,64})m|K)/g;

let view = null; // of the page that is open
let opened = 0; // a new number starts the command again

const plain = (text) => text.replace(STYLE, "");
const serviceOf = ({ replica }) => replica.slice(view.name.length + 1).replace(/-\d+$/, "");

// The text of a line in its colours, which end with it.  <bdi> keeps right-to-left text away from the time and the name.
function coloured(text) {
  const element = document.createElement("bdi");
  const bare = plain(text);
  const secrets = findSecrets(bare);
  let look = {};
  let at = 0; // in bare
  let skipped = 0; // length of the colour codes so far
  const append = (end) => {
    while (at < end) {
      const stop = Math.min(end, secrets[0]?.[0] ?? end);
      if (stop > at) element.append(styled(printable(bare.slice(at, at = stop)), look));
      else element.append(secretElement(bare.slice(at, at = secrets.shift()[1])));
    }
  };
  for (const found of text.matchAll(STYLE)) {
    if (element.childElementCount >= PARTS_MAX) break;
    append(found.index - skipped);
    skipped += found[0].length;
    if (found[1] !== undefined) look = restyle(look, found[1].split(/[;:]/).map(Number));
  }
  append(bare.length);
  return element;
}

function lineElement(one) {
  const element = document.createElement("div");
  show(element, one.time && h("time", { datetime: one.time }, clock(one.time, "2-digit")), " ",
    h("b", { class: "c" + Math.max(0, view.services.indexOf(serviceOf(one))) % 8, title: "on " + one.host },
      one.replica.startsWith(view.name + "-") ? one.replica.slice(view.name.length + 1) : one.host), " ");
  element.append(coloured(one.text.replace(/[\r\n]/g, " ")));
  return element;
}

// Passes the lines of the chosen services and time that contain the search text to @take.  With --since, the command
// includes containers that were replaced.
function readLines(isFollowed, signal, take) {
  const { name, replica } = view;
  const [chosen, search, end] = [[...view.chosen], view.search.trim().toLowerCase(), range.to];
  const isWanted = (one) => one && (one.replica === "-" || (!chosen.length || chosen.includes(serviceOf(one))) &&
    !(Date.parse(one.time) > end) && plain(one.text).toLowerCase().includes(search));
  let rest = "";
  const onText = (text) => {
    if (signal.aborted) return;
    const lines = (rest + text).split("\n");
    rest = lines.pop();
    take(lines.map(parse).filter(isWanted));
  };
  return run(["logs", replica || (chosen.length === 1 ? name + "/" + chosen[0] : name), ...isFollowed ? ["-f"] : [],
    ...range.isDefault ? ["-n", "500"] : since(), "-t", "-o", "json"], { signal, onText });
}

// Fills @list until it leaves the page.  Lines are drawn in batches, since most of a long log is dropped at once.
function follow(list) {
  const own = view;
  const { signal } = own.stop = new AbortController();
  let waiting = [];
  let timer = 0;
  const flush = () => {
    timer = 0;
    if (signal.aborted) return;
    const isAtEnd = list.scrollHeight - list.scrollTop - list.clientHeight < 40;
    const wasCut = own.isCut;
    list.append(...waiting.splice(0).map(lineElement));
    for (; list.childElementCount > LINES_MAX; own.isCut = true) list.firstChild.remove();
    if (isAtEnd) list.scrollTop = list.scrollHeight;
    if (own.isCut !== wasCut) redraw();
  };
  Object.assign(own, { end: "", isCut: false });
  readLines(Boolean(range.last), signal, (lines) => {
    waiting = waiting.concat(lines).slice(-LINES_MAX - 1);
    timer ||= setTimeout(flush, 100);
  }).then(({ status, error }) => {
    if (signal.aborted) return;
    flush();
    own.end = error.trim() || (status || range.last ? "The log has ended." : list.childElementCount ? "" : "No lines in this time.");
    redraw();
  });
}

async function download() {
  const own = view;
  const stop = own.download = new AbortController();
  const parts = [];
  let size = 0;
  redraw();
  const { status, error } = await readLines(false, stop.signal, (lines) => {
    parts.push(lines.map((one) => `${one.time || "-"} [${one.replica}@${one.host}] ${plain(one.text)}\n`).join(""));
    if ((size += parts.at(-1).length) > DOWNLOAD_MAX) stop.abort();
  });
  own.download = null;
  if (size > DOWNLOAD_MAX) own.end = "The log is too long to download here. Choose a shorter time, or run jaco logs.";
  else if (status) own.end = error.trim();
  else {
    const href = URL.createObjectURL(new Blob(parts, { type: "text/plain" }));
    Object.assign(document.createElement("a"), { href, download: (own.replica || own.name) + ".log" }).click();
    setTimeout(() => URL.revokeObjectURL(href), 60000);
  }
  redraw();
}

// Browsers allow only six connections per host, across all tabs.
export function closeLogs(isLeaving) {
  view?.stop?.abort();
  opened++;
  if (!isLeaving) return;
  view?.download?.abort();
  view = null;
}

// Starts the log again after a lost connection, which ends it or leaves it waiting.
export function resumeLogs() {
  if (range.last || view?.end) closeLogs(false);
}

// @only: a service or a replica.
export function logs(name, only) {
  const services = serviceNames(name);
  view ||= { name, replica: services.includes(only) ? null : only, chosen: new Set(services.includes(only) ? [only] : []),
    search: "", typed: "" };
  const own = Object.assign(view, { services });
  const pick = (service) => {
    if (!service) own.chosen.clear();
    else if (!own.chosen.delete(service)) own.chosen.add(service);
    redraw();
  };
  const typed = () => {
    clearTimeout(own.timer);
    own.timer = setTimeout(() => { own.search = own.typed; redraw(); }, 250);
  };
  return h("div", { key: "logs" }, controls(own, redraw, field("Search", own, "typed", typed, { type: "search" }), picker("Latest"),
    button(own.download ? "Downloading …" : "Download", () => own.download || download(), { key: "download", class: "last" }),
    !own.replica && services.length > 1 && toggles("Services", [["", "All services"], ...services.map((one) => [one, one])],
      (service) => service ? own.chosen.has(service) : !own.chosen.size, pick)),
  own.replica && h("p", { key: "only" }, "Only " + own.replica + ". ", h("a", { href: "#/" + name + "/logs" }, "All services")),
  h("div", { key: [opened, range.isDefault || rangeKey(), own.search, ...own.chosen].join(" "), class: "log", role: "log", "aria-live": "off",
    "aria-label": "Logs of " + (own.replica || name), tabindex: "0", own: (list) => { own.stop?.abort(); follow(list); } }),
  h("p", { key: "end", class: "muted", role: "status" }, own.end || (own.isCut ? "These are the last " + LINES_MAX + " lines. The download has all." :
    range.isDefault ? "The last 500 lines of each container, and new ones. Choose a time to include containers that were replaced." :
      "Includes the last lines of containers that were replaced.")));
}
