// SPDX-License-Identifier: Apache-2.0
// A terminal emulator for the shell of this page: a subset of xterm (ECMA-48 and xterm's ctlseqs).
import { restyle, styled } from "./style.js";

const ESCAPE = /\x1b(?:\[([<-?]?)([\d;:]*)[ -/]*([@-~])|\][^\x07\x1b]*(?:\x07|\x1b\\)|[PX^_][^\x1b]*\x1b\\|([(-+])(.)|[ #%](.)|([0-OQ-WYZ\\`-~]))/y;
const BEGUN = /\x1b(?:\[[<-?]?[\d;:]*[ -/]*|[\]PX^_][^\x07\x1b]*\x1b?|[-(+ #%])?$/y; // an incomplete sequence
const PRINTED = /[^\x00-\x1f\x7f\x1b]+/y;
const WIDE = /[\u1100-\u115f\u2e80-\ua4cf\uac00-\ud7a3\uf900-\ufaff\ufe30-\ufe6f\uff00-\uff60\u{20000}-\u{3fffd}]|\p{Emoji_Presentation}/u;
const MARK = /[\p{M}\u200d]/u;
const LINES = "▒␉␌␍␊°±␤␋┘┐┌└┼⎺⎻─⎼⎽├┤┴┬│≤≥π≠£·"; // a to ~ in the DEC line drawing character set
const KEYS = { Enter: "\r", Backspace: "\x7f", Tab: "\t", Escape: "\x1b", Insert: "\x1b[2~", Delete: "\x1b[3~",
  PageUp: "\x1b[5~", PageDown: "\x1b[6~", F1: "\x1bOP", F2: "\x1bOQ", F3: "\x1bOR", F4: "\x1bOS", F5: "\x1b[15~",
  F6: "\x1b[17~", F7: "\x1b[18~", F8: "\x1b[19~", F9: "\x1b[20~", F10: "\x1b[21~", F11: "\x1b[23~", F12: "\x1b[24~" };
const ARROWS = { ArrowUp: "A", ArrowDown: "B", ArrowRight: "C", ArrowLeft: "D", Home: "H", End: "F" };
const HISTORY_MAX = 2000;
const REST_MAX = 4096; // length limit for an unterminated sequence

const create = (tag, className, parent) => {
  const element = document.createElement(tag);
  element.className = className;
  parent?.append(element);
  return element;
};

// @type receives keyboard input; @resize receives [rows, columns] whenever they change.
export function terminal(parent, type, resize) {
  const element = create("div", "terminal", parent);
  const past = create("div", "past", element);
  const screen = create("div", "screen", element);
  const input = create("textarea", "", element);
  const ruler = create("span", "ruler", element);
  let rows = 24, columns = 80, lines = [], x = 0, y = 0, top = 0, bottom = 23, look = {}, saved = {}, other = null;
  let rest = "", last = " ", isDrawing = false, frame = 0, cursorAt = 0;
  let mode = { wrap: true, cursor: true };
  const dirty = new Set();

  const blank = () => {
    const style = look.back ? { back: look.back } : {};
    return Array.from({ length: columns }, () => [" ", style]);
  };
  const all = () => lines.forEach((_, i) => dirty.add(i));
  const clamp = (value, max) => Math.max(0, Math.min(value, max));

  // --- the screen ---

  function draw(row, line, cursor) {
    const parts = [];
    line.forEach(([text, style], i) => {
      const before = parts.at(-1);
      const isWide = line[i + 1]?.[0] === "";
      if (text && before?.style === style && !before.isWide && !isWide && i !== cursor && i !== cursor + 1) before.text += text;
      else if (text) parts.push({ text, style, isWide, isCursor: i === cursor });
    });
    row.replaceChildren(...parts.map(({ text, style, isWide, isCursor }) => styled(text, style, isCursor && "cursor", isWide && "wide")));
    return row;
  }
  function paint() {
    const isAtEnd = element.scrollTop + element.clientHeight > element.scrollHeight - 40;
    frame = 0;
    while (screen.childElementCount < rows) create("div", "", screen);
    while (screen.childElementCount > rows) screen.lastChild.remove();
    dirty.add(cursorAt).add(y);
    cursorAt = y;
    for (const i of dirty) if (i < rows) draw(screen.children[i], lines[i], i === y && mode.cursor ? Math.min(x, columns - 1) : -2);
    dirty.clear();
    if (isAtEnd) element.scrollTop = element.scrollHeight;
  }
  function keep(line) {
    past.append(draw(create("div", ""), line, -2));
    if (past.childElementCount > HISTORY_MAX) past.firstChild.remove();
  }
  function scroll(n, isForgotten) {
    for (; n > 0; n--) {
      const [line] = lines.splice(top, 1);
      lines.splice(bottom, 0, blank());
      if (top === 0 && !other && !isForgotten) keep(line);
    }
    for (; n < 0; n++) {
      lines.splice(bottom, 1);
      lines.splice(top, 0, blank());
    }
    all();
  }
  const scrollBelow = (n) => { // scrolls from the cursor's line down
    const was = top;
    if (y < top || y > bottom) return;
    top = y;
    scroll(clamp(n, rows) || -clamp(-n, rows), true);
    top = was;
  };
  function feed() {
    if (y === bottom) scroll(1);
    else if (y < rows - 1) y++;
  }
  function put(text) {
    for (let letter of text) {
      if (MARK.test(letter) && x > 0) {
        const at = x > 1 && !lines[y][x - 1][0] ? x - 2 : x - 1;
        lines[y][at] = [lines[y][at][0] + letter, lines[y][at][1]];
        continue;
      }
      if (isDrawing && letter >= "a" && letter <= "~") letter = LINES[letter.charCodeAt(0) - 97];
      const width = WIDE.test(letter) ? 2 : 1;
      if (x + width > columns) {
        if (mode.wrap) feed();
        x = mode.wrap ? 0 : columns - width;
      }
      if (mode.insert) lines[y].splice(x, 0, ...blank().slice(0, width));
      // overwriting half of a wide character clears the other half
      if (lines[y][x]?.[0] === "" && x > 0) lines[y][x - 1] = [" ", lines[y][x - 1][1]];
      if (lines[y][x + width]?.[0] === "") lines[y][x + width] = [" ", lines[y][x + width][1]];
      lines[y][x] = [letter, look];
      if (width === 2) lines[y][x + 1] = ["", look];
      lines[y].length = columns;
      x += width;
      last = letter;
      dirty.add(y);
    }
  }
  const erase = (row, from, to) => {
    lines[row]?.splice(from, to - from, ...blank().slice(from, to));
    dirty.add(row);
  };

  // --- sequences ---

  const save = () => { saved = { x, y, look, isDrawing }; };
  const restore = () => { ({ x = 0, y = 0, look = {}, isDrawing = false } = saved); };
  function alternate(on) {
    if (on === Boolean(other)) return;
    [lines, other] = on ? [Array.from({ length: rows }, blank), lines] : [other, null];
    past.hidden = on;
    all();
  }
  function set(codes, isPrivate, on) {
    for (const code of codes) {
      const name = isPrivate ? { 1: "arrows", 7: "wrap", 25: "cursor", 2004: "paste" }[code] : { 4: "insert" }[code];
      if (name) mode[name] = on;
      if (!isPrivate || ![47, 1047, 1049].includes(code)) continue;
      if (code === 1049 && on) save();
      alternate(on);
      if (code === 1049 && !on) restore();
    }
  }
  const commands = {
    "@": (n) => { lines[y].splice(x, 0, ...blank().slice(0, n)); lines[y].length = columns; dirty.add(y); },
    A: (n) => { y = clamp(y - n, rows - 1); },
    B: (n) => { y = clamp(y + n, rows - 1); },
    C: (n) => { x = clamp(x + n, columns - 1); },
    D: (n) => { x = clamp(Math.min(x, columns - 1) - n, columns - 1); },
    E: (n) => { y = clamp(y + n, rows - 1); x = 0; },
    F: (n) => { y = clamp(y - n, rows - 1); x = 0; },
    G: (n) => { x = clamp(n - 1, columns - 1); },
    H: (n, m) => { y = clamp(n - 1, rows - 1); x = clamp((m || 1) - 1, columns - 1); },
    J: (n, m, what) => {
      for (let i = 0; i < rows; i++) if (what > 1 || (what ? i < y : i > y)) erase(i, 0, columns);
      if (what < 2) commands.K(n, m, what);
      if (what === 3) past.replaceChildren();
    },
    K: (n, m, what) => erase(y, what ? 0 : x, what === 1 ? x + 1 : columns),
    L: (n) => scrollBelow(-n),
    M: (n) => scrollBelow(n),
    P: (n) => { lines[y].splice(x, n); lines[y].push(...blank().slice(lines[y].length)); dirty.add(y); },
    S: (n) => scroll(Math.min(n, rows)),
    T: (n) => scroll(-Math.min(n, rows)),
    X: (n) => erase(y, x, Math.min(x + n, columns)),
    b: (n) => put(last.repeat(Math.min(n, columns))),
    c: () => type("\x1b[?1;2c"),
    d: (n) => { y = clamp(n - 1, rows - 1); },
    n: (n) => type(n === 6 ? `\x1b[${y + 1};${Math.min(x, columns - 1) + 1}R` : "\x1b[0n"),
    r: (n, m) => { top = clamp(n - 1, rows - 2); bottom = clamp((m || rows) - 1, rows - 1); x = y = 0; },
    s: save,
    u: restore,
  };
  commands["`"] = commands.G;
  commands.a = commands.C;
  commands.e = commands.B;
  commands.f = commands.H;
  const escapes = {
    7: save,
    8: restore,
    D: feed,
    E: () => { feed(); x = 0; },
    M: () => { if (y === top) scroll(-1); else if (y > 0) y--; },
    c: () => { look = {}; mode = { wrap: true, cursor: true }; top = 0; bottom = rows - 1; x = y = 0; commands.J(1, 0, 2); },
  };
  const controls = {
    "\b": () => { x = Math.max(Math.min(x, columns - 1) - 1, 0); },
    "\t": () => { x = Math.min((x | 7) + 1, columns - 1); },
    "\n": feed,
    "\v": feed,
    "\f": feed,
    "\r": () => { x = 0; },
    "\x0e": () => { isDrawing = true; },
    "\x0f": () => { isDrawing = false; },
  };
  function obey([, prefix, numbers, command, set0, alphabet, , escape]) {
    const codes = (numbers || "").split(/[;:]/).map(Number);
    if (command === "m" && !prefix) look = restyle(look, codes);
    else if (command === "h" || command === "l") set(codes, prefix === "?", command === "h");
    else if (command && !prefix) commands[command]?.(codes[0] || 1, codes[1], codes[0]);
    else if (set0 === "(") isDrawing = alphabet === "0";
    else if (escape) escapes[escape]?.();
  }
  const begins = (at) => { BEGUN.lastIndex = at; return BEGUN.test(rest); };
  function print(text) {
    let at = 0;
    rest += text;
    while (at < rest.length) {
      const pattern = rest[at] === "\x1b" ? ESCAPE : PRINTED;
      pattern.lastIndex = at;
      const found = pattern.exec(rest);
      if (found && pattern === ESCAPE) obey(found);
      else if (found) put(found[0]);
      else if (rest[at] !== "\x1b") controls[rest[at]]?.();
      else if (rest.length - at < REST_MAX && begins(at)) break;
      at += found ? found[0].length : 1;
    }
    rest = rest.slice(at);
    frame ||= requestAnimationFrame(paint);
  }

  // --- the keyboard ---

  input.setAttribute("aria-label", "Terminal");
  for (const name of ["autocapitalize", "autocomplete", "autocorrect", "spellcheck"]) input.setAttribute(name, name === "spellcheck" ? "false" : "off");
  input.addEventListener("keydown", (event) => {
    const { key, ctrlKey, altKey, metaKey, shiftKey } = event;
    const held = 1 + shiftKey + 2 * altKey + 4 * ctrlKey;
    const isPaste = (key === "v" && held === 5) || (key === "Insert" && shiftKey);
    let text = null;
    if (event.isComposing || metaKey || isPaste || (key === "Tab" && shiftKey)) return; // Shift+Tab leaves the terminal
    if (ARROWS[key]) text = (held > 1 ? "\x1b[1;" + held : mode.arrows ? "\x1bO" : "\x1b[") + ARROWS[key];
    else if (KEYS[key]) text = KEYS[key];
    else if (/^[@-~ ]$/.test(key) && held === 5) text = String.fromCharCode(key.toUpperCase().charCodeAt(0) & 31);
    else if (key.length === 1 && altKey && !ctrlKey) text = "\x1b" + key;
    if (text === null) return;
    event.preventDefault();
    event.stopPropagation();
    type(text);
  });
  input.addEventListener("paste", (event) => {
    const text = event.clipboardData.getData("text").replace(/\r?\n/g, "\r");
    event.preventDefault();
    type(mode.paste ? `\x1b[200~${text.replaceAll("\x1b", "")}\x1b[201~` : text);
  });
  input.addEventListener("input", (event) => {
    if (event.isComposing) return;
    type(input.value.replaceAll("\n", "\r"));
    input.value = "";
  });
  input.addEventListener("compositionend", () => input.dispatchEvent(new InputEvent("input")));
  element.addEventListener("mouseup", () => { if (!String(getSelection())) input.focus(); });

  // --- resizing ---

  const fit = () => {
    const { width, height } = ruler.getBoundingClientRect();
    const next = [Math.max(Math.floor((element.clientHeight - 16) / height), 4), Math.max(Math.floor((element.clientWidth - 16) / (width / 10)), 20)];
    if (!height || (lines.length && next[0] === rows && next[1] === columns)) return;
    const more = next[0] - lines.length;
    columns = next[1];
    for (const screenful of [lines, other].filter(Boolean)) {
      while (screenful.length > next[0] && screenful.length > y + 1) screenful.pop();
      while (screenful.length > next[0]) {
        const line = screenful.shift();
        if (screenful === (other || lines)) keep(line);
      }
      while (screenful.length < next[0]) screenful.push(blank());
      for (const line of screenful) {
        line.push(...blank().slice(line.length));
        line.length = columns;
      }
    }
    [rows, top, bottom] = [next[0], 0, next[0] - 1];
    x = Math.min(x, columns);
    y = clamp(more < 0 ? Math.min(y, rows - 1) : y, rows - 1);
    all();
    frame ||= requestAnimationFrame(paint);
    resize([rows, columns]);
  };
  ruler.textContent = "MMMMMMMMMM";
  new ResizeObserver(fit).observe(element);
  fit();
  input.focus();
  return { print, size: () => [rows, columns] };
}
