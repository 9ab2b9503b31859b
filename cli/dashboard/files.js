// SPDX-License-Identifier: Apache-2.0
// Browses the files of a backup, and restores a file or a directory.
import { confirm, open } from "./actions.js";
import { ACTIONS, actions, button, field, h, show, table, whenRead } from "./dom.js";
import { explain, read } from "./run.js";
import { age, bytes } from "./words.js";

const ROWS = 200;

// The allowlist takes no word that looks like an option.
const word = (path) => path.startsWith("-") ? "./" + path : path;

// The command asks before it replaces a file.
const restorePath = (ref, id, { path, type }) => confirm({ title: "Restore " + path, label: "Restore",
  words: ["backup", "restore", ref, "--id", id, "--path", word(path)],
  effect: "Puts back " + (type === "dir" ? "the missing files of this directory" : "this file") + " while the service runs. Asks before it replaces a file that differs." });

// @describe gives the text for a backup.
export const browse = (ref, describe) => open("Files of " + ref, ({ body, close, signal }) => {
  const values = { path: ".", filter: "" };
  const backups = {};
  let files = {};
  const load = (into, words) => read(words, { signal }).then((all) => { into.value = all; }, (error) => { into.error = explain(error); });
  const go = (path) => {
    Object.assign(values, { path, filter: "" });
    load(files = {}, ["backup", "files", ref, word(path), "--id", values.id]).then(draw);
    draw();
  };
  const row = (one) => ({ key: one.name, cells: [
    one.type === "dir" ? button(one.name + "/", () => go(one.path), { class: "link" }) : one.name,
    one.type === "file" ? bytes(one.bytes) : "–", one.modified ? age(one.modified) : "–",
    actions(button("Restore", () => { close(); restorePath(ref, values.id, one); }, { "aria-label": "Restore " + one.name }))] });
  const list = (all) => {
    const found = all.filter((one) => one.name.toLowerCase().includes(values.filter.toLowerCase()));
    return [all.length > ROWS && field("Name contains", values, "filter", draw),
      found.length ? table("Files", ["Name", "Size", "Modified", ACTIONS], found.slice(0, ROWS).map(row)) : h("p", { key: "none" }, "No files."),
      found.length > ROWS && h("p", { key: "more", class: "muted" }, found.length - ROWS + " more are not shown.")];
  };
  function draw() {
    const parent = values.path.split("/").slice(0, -1).join("/") || ".";
    show(body, whenRead(backups, (all) => !all.length ? h("p", { key: "none", class: "notice" }, "There is no backup of " + ref + " yet.") : [
      field("Backup", values, "id", () => go(values.path), { choices: all.map((one) => [one.id, describe(one)]) }),
      values.path !== "." && h("p", { key: "path" }, h("code", null, values.path), " ", button("Up", () => go(parent), { class: "link" })),
      whenRead(files, list)]),
    h("div", { key: "buttons", class: "buttons" }, button("Close", close)));
  }
  draw();
  load(backups, ["backup", "list", ref]).then(() => {
    values.id = backups.value?.[0]?.id;
    if (values.id) go(".");
    else draw();
  });
});
