// SPDX-License-Identifier: Apache-2.0
// Formats numbers, times and states.
import { h } from "./dom.js";

const UNITS = [["d", 86400], ["h", 3600], ["min", 60], ["s", 1]];

export function duration(ms) {
  const seconds = Math.max(0, Math.round(ms / 1000));
  const [unit, size] = UNITS.find(([, n]) => seconds >= n * (n > 60 ? 2 : 1)) || UNITS[3];
  return Math.floor(seconds / size) + " " + unit;
}

export function age(time) {
  const date = new Date(time);
  return !(date > 0) ? "–" : h("time", { datetime: date.toISOString(), title: date.toLocaleString() },
    date > Date.now() + 60000 ? "in " + duration(date - Date.now()) : duration(Date.now() - date) + " ago");
}

export const day = (time) => new Date(time).toLocaleDateString([], { month: "short", day: "numeric" });
export const isToday = (time) => new Date(time).toDateString() === new Date().toDateString();
export const hour = (time, second) => new Date(time).toLocaleTimeString([], { hour: "2-digit", minute: "2-digit", second, hourCycle: "h23" });

// The local time, with the day unless it is today.  @second: "2-digit" to show seconds.
export const clock = (time, second) => (isToday(time) ? "" : day(time) + " ") + hour(time, second);

const round = (n) => n >= 10 ? Math.round(n) : Number(n.toFixed(1));

export function bytes(n) {
  let i = 0;
  for (; n >= 1000 && i < 4; i++) n /= 1024;
  return (i ? round(n) : Math.round(n)) + " " + ["B", "KB", "MB", "GB", "TB"][i];
}

export const rate = (n) => n > 0 && n < 0.1 ? "<0.1" : n >= 10000 ? round(n / 1000) + "k" : String(round(n));
export const percent = (n) => rate(n) + " %";
const SLOWEST_MS = 300000; // the ingress does not tell longer times apart (stats.c)
export const milliseconds = (n) => n >= SLOWEST_MS ? "≥" + SLOWEST_MS / 1000 + " s" : n >= 1000 ? round(n / 1000) + " s" : rate(n) + " ms";

// The lines of a container's last output (last_output.h), each where it was printed last.
export const distinctLines = (text) => [...new Set(text.split(" | ").reverse())].reverse();

export const plural = (n, word) => n + " " + word + (n === 1 ? "" : "s");

const LOOKS = {
  good: ["active", "running", "completed", "ready", "succeeded", "valid", "current", "synchronous"],
  bad: ["failed", "unreachable", "aborted", "rolled back", "expired", "paused", "missing", "detached"],
  idle: ["stopped", "cordoned", "skipped"],
};

// A state with its colour, and a symbol for users who cannot distinguish colours.
export function state(word, look) {
  const said = String(word || "unknown").replaceAll("_", " ");
  const found = look || Object.keys(LOOKS).find((name) => LOOKS[name].includes(said)) || "soon";
  return h("span", { class: "state " + found }, said);
}

// Renders text in which `...` marks commands, as in remedies.
export const marked = (text) => text.split("`").map((part, i) => i % 2 ? h("code", null, part) : part);

// As in libjaco/rules/provenance.h.  The subject of a commit is only ever text.
export const namePerson = ({identity, login}) => login ? login + " (" + identity + ")" : identity;
export const nameCommit = (provenance) =>
	provenance?.commit && provenance.commit.slice(0, 7) + (provenance.dirty ? "-dirty" : "") +
				      (provenance.subject ? " " + provenance.subject : "");
