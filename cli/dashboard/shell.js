// SPDX-License-Identifier: Apache-2.0
// A shell in a running container, with a terminal.  Closing the dialog ends its processes.
import { line, open } from "./actions.js";
import { button, h, show } from "./dom.js";
import { run } from "./run.js";
import { terminal } from "./terminal.js";

const PIECE = /^[^]{0,1000}/u; // splits pasted text: a terminal accepts only so much at once

export function shell(ref) {
  const words = ["exec", "-t", ref, "--", "sh"];
  const dialog = open("Shell in " + ref.split("/")[2], ({ body, close, signal }) => {
    // the button comes first, so that Shift+Tab reaches it: the shell gets Tab
    show(body, h("pre", { class: "command" }, line(words)), h("div", { class: "buttons" }, button("Close", close),
      h("span", { class: "muted" }, "Closing this ends the programs running in it. To leave the terminal, press Shift+Tab.")),
    h("div", { own: (element) => setTimeout(() => start(element, signal)) }));
  });
  dialog.classList.add("large");

  function start(element, signal) {
    let send = null;
    let typed = "";
    let size = null;
    let isSending = false;
    // send one request at a time, or keystrokes could be reordered
    const flush = async () => {
      if (isSending || !send) return;
      isSending = true;
      while (typed || size) {
        const [piece] = PIECE.exec(typed);
        const message = { typed: piece, size: size || undefined };
        typed = typed.slice(piece.length);
        size = null;
        await send(message).catch(() => {});
      }
      isSending = false;
    };
    const screen = terminal(element, (text) => { typed += text; flush(); }, (now) => { size = now; flush(); });
    run(words, { signal, size: screen.size(), onText: screen.print, onStart: (sending) => { send = sending; flush(); } }).then(
      ({ error }) => { send = null; if (!signal.aborted) screen.print("\r\n" + (error || "The shell has ended.")); });
  }
}
