// SPDX-License-Identifier: Apache-2.0
// The time range that graphs, logs and events share: the last hours, or a fixed interval.
import { open } from "./actions.js";
import { button, field, h, show, toggles } from "./dom.js";
import { redraw } from "./model.js";
import { clock, hour } from "./words.js";

export const MINUTE = 60000;
export const HOUR = 60 * MINUTE;
const WEEK = 168 * HOUR;
const LASTS = [[HOUR, "1 h"], [3 * HOUR, "3 h"], [24 * HOUR, "24 h"], [WEEK, "7 d"]];

export let range = { last: 3 * HOUR, isDefault: true }; // or {from, to}

export const rangeKey = () => range.last || range.from + "-" + range.to;
export const bounds = () => range.last ? [Date.now() - range.last, Date.now()] : [range.from, range.to];
export const since = () => ["--since", range.last ? range.last / 1000 + "s" : new Date(range.from).toISOString()];
export const until = () => range.last ? [] : ["--until", new Date(range.to).toISOString()];

// How often to read the range again.  The page is drawn at least every ten seconds.
export const refreshMs = () => range.last <= 3 * HOUR ? 8000 : range.to < Date.now() - 2 * MINUTE ? HOUR : MINUTE;

export function choose(next) {
  range = next;
  redraw();
}

function askInterval() {
  const local = (time) => new Date(time - new Date(time).getTimezoneOffset() * MINUTE).toISOString().slice(0, 16);
  const values = { from: local(bounds()[0]), to: local(bounds()[1]) };
  open("Choose a time range", ({ body, close }) => {
    const draw = () => {
      const [from, to] = [Date.parse(values.from), Date.parse(values.to)];
      const isValid = from > 0 && from < to && from < Date.now() && to - from <= 2 * WEEK;
      const onsubmit = (event) => {
        event.preventDefault();
        close();
        choose({ from, to });
      };
      show(body, h("form", { onsubmit }, h("div", { class: "row" }, field("From", values, "from", draw, { type: "datetime-local" }),
        field("To", values, "to", draw, { type: "datetime-local" })), h("p", { class: "muted" }, "Up to two weeks. The graphs go back one week."),
      h("div", { class: "buttons" }, h("button", { class: "main", disabled: !isValid }, "Show"), button("Cancel", close))));
    };
    draw();
  });
}

// @latest: the label of a first choice, which stands for the default range.
export function picker(latest) {
  const isLatest = Boolean(latest && range.isDefault);
  const sameDay = new Date(range.from).toDateString() === new Date(range.to).toDateString();
  const fixed = range.last ? "Other …" : clock(range.from) + " – " + (sameDay ? hour : clock)(range.to);
  return toggles("Time range", [...latest ? [["latest", latest]] : [], ...LASTS, ["fixed", fixed]],
    (value) => value === (isLatest ? "latest" : range.last || "fixed"),
    (value) => value === "fixed" ? askInterval() : choose(value === "latest" ? { last: 3 * HOUR, isDefault: true } : { last: value }));
}
