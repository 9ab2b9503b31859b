// SPDX-License-Identifier: Apache-2.0
// Colours and emphasis of terminal output (SGR, ECMA-48), for the shell and the logs.
const TEXT = "#e6e9ed", BACK = "#12161c"; // page.css
const PALETTE = ["#6e7681", "#ff7b72", "#7fd69a", "#e3b341", "#79b8ff", "#d2a8ff", "#76e3ea", "#c9d1d9",
  "#8b949e", "#ffa198", "#a5e8b8", "#ffd33d", "#a5d6ff", "#e2c5ff", "#b3f0ff", "#ffffff"];
const BACKS = ["#30363d", "#cf222e", "#1a7f37", "#9a6700", "#0969da", "#8250df", "#1b7c83", "#c9d1d9"]; // backgrounds for both white and black text

function colour(n, isBack) {
  if (n < 16) return (isBack && BACKS[n]) || PALETTE[n];
  const step = (i) => i && 55 + 40 * i;
  const grey = 8 + 10 * (n - 232);
  n -= 16;
  return n > 215 ? `rgb(${grey},${grey},${grey})` : `rgb(${step(Math.floor(n / 36))},${step(Math.floor(n / 6) % 6)},${step(n % 6)})`;
}

// Returns @look as the parameters @codes of an SGR sequence change it.
export function restyle(look, codes) {
  const next = { ...look };
  for (let i = 0; i < codes.length; i++) {
    const code = codes[i];
    const which = code % 10 === 8 && code < 50 ? (code < 40 ? "front" : "back") : null;
    if (which && codes[i + 1] === 5) next[which] = colour(codes[i += 2] & 255, which === "back");
    else if (which && codes[i + 1] === 2) next[which] = `rgb(${codes.slice(i + 2, i += 4).concat(codes[i]).join(",")})`;
    else if (code === 0) for (const name in next) delete next[name];
    else if (code < 10) next[[, "bold", "faint", "italic", "line", , , "inverse"][code]] = true;
    else if (code === 22) next.bold = next.faint = false;
    else if (code > 22 && code < 28) next[{ 23: "italic", 24: "line", 27: "inverse" }[code]] = false;
    else if (code === 39) delete next.front;
    else if (code === 49) delete next.back;
    else if ((code >= 30 && code < 38) || (code >= 90 && code < 98)) next.front = PALETTE[code < 90 ? code - 30 : code - 82];
    else if ((code >= 40 && code < 48) || (code >= 100 && code < 108)) next.back = colour(code < 100 ? code - 40 : code - 92, true);
  }
  return next;
}

// A span with @text in @look, for a dark background.  False values among @classes are skipped.
export function styled(text, look, ...classes) {
  const part = document.createElement("span");
  const [front, back] = look.inverse ? [look.back || BACK, look.front || TEXT] : [look.front, look.back];
  part.className = [...classes, ...["bold", "faint", "italic", "line"].filter((name) => look[name])].filter(Boolean).join(" ");
  part.textContent = text;
  part.style.color = back && front === PALETTE[0] ? "#000" : front || (PALETTE.includes(back) ? BACK : "");
  part.style.backgroundColor = back || "";
  return part;
}
