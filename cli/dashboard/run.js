// SPDX-License-Identifier: Apache-2.0
// Runs jaco(1) commands through `jaco dashboard`, which checks them against an allowlist (allowlist.c).

const TOKEN = location.pathname.split("/")[1];
export const LOST = "The connection to the dashboard was lost.";

// An error whose message is meant for the user.
export class Failure extends Error {}

// The text to show for @error.  That of a bug goes to the console.
export function explain(error) {
  if (error instanceof Failure) return error.message;
  console.error(error);
  return "This cannot be shown. Reload the page to try again.";
}

export const post = (path, body, signal) => fetch(path, { method: "POST", body, signal, headers: { "Jaco-Token": TOKEN } });

// Resolves to the JSON at @path.  @missing: the message if there is none.
export async function get(path, signal, missing = LOST) {
  const answer = await fetch(path, { signal }).catch(() => null);
  const value = answer?.ok && await answer.json().catch(() => null);
  if (!value) throw new Failure(answer?.status === 404 ? missing : LOST);
  return value;
}

// Resolves to {text, status, error} when the command exits or the connection ends.  @options: input, file, variables,
// merge and size (command.h); signal; onText, which receives output as it arrives; onStart, which receives a function
// that sends input to the terminal.
export async function run(words, options = {}) {
  const { signal, onText, onStart, ...request } = options;
  const answer = await post("run", JSON.stringify({ words, ...request }), signal).catch(() => null);
  if (answer?.status === 400) return { text: "", status: 1, error: "The dashboard does not run: jaco " + words.join(" ") };
  if (answer?.status === 413) return { text: "", status: 1, error: "The text is too long." };
  if (!answer?.ok) return { text: "", status: 1, error: LOST };
  const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
  const next = () => reader.read().catch(() => ({ done: true }));
  let text = "";
  let last = "";
  let id = null;
  for (let part = await next(); !part.done; part = await next()) {
    last += part.value;
    if (id === null) {
      if (!last.includes("\n")) continue;
      id = last.slice(0, last.indexOf("\n"));
      last = last.slice(id.length + 1);
      if (onStart) onStart((piece) => post("input?" + id, JSON.stringify(piece)));
    }
    // the exit status follows the last NUL
    const cut = last.lastIndexOf("\0");
    const said = cut < 0 ? last : last.slice(0, cut);
    last = cut < 0 ? "" : last.slice(cut);
    if (onText) onText(said);
    else text += said;
  }
  const end = parse(last.slice(1)) || { status: 1, error: LOST };
  return { text, ...end, ...request.merge && describe(parse(end.error)) };
}

// The text of a command's error.  If that is a question, "option" answers it with yes (cli_confirm).
function describe(failure) {
  if (!failure) return null;
  const { message, details } = failure;
  if (details.option) return { error: message, option: details.option };
  const findings = Object.keys(details).filter((key) => key.startsWith("finding")).map((key) => details[key]);
  return { error: [message, ...findings, details.hint].filter(Boolean).join("\n") };
}

// Returns null for anything but JSON.
export function parse(text) {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}

async function output(words, options) {
  const { text, status, error } = await run([...words, "-o", "json"], options);
  if (status) throw new Failure(parse(text)?.message || error.trim() || "jaco " + words.join(" ") + " failed.");
  return text;
}

// These run a command with -o json.  It prints one value, or one on each line.
export const read = async (words, options) => JSON.parse(await output(words, options));
export const readLines = async (words, options) => (await output(words, options)).split("\n").map(parse).filter(Boolean);
