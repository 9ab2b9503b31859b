// SPDX-License-Identifier: Apache-2.0
// Lists the secrets of a deployment, and replaces their values.  The cluster never shows them.
import { confirm } from "./actions.js";
import { ACTIONS, actions, button, field, h, table, whenRead } from "./dom.js";
import { readFiles, withFiles } from "./manifest.js";
import { fetched } from "./model.js";
import { read } from "./run.js";
import { marked } from "./words.js";

async function readSecrets(name, signal) {
  const [words, input] = withFiles("config", await readFiles(name, signal));
  const { secrets, services } = await read(words, { ...input, signal });
  return Object.keys(secrets || {}).map((secret) => ({ secret,
    users: Object.keys(services).filter((service) => services[service].secrets?.some((one) => (one.source ?? one) === secret)) }));
}

function set(ref) {
  const values = { value: "" };
  confirm({ title: "Set the secret " + ref, label: "Set", outcome: "The containers that use it are being replaced.", words: ["secret", "set", ref],
    effect: "Makes a new revision with this value, and replaces the containers that use the secret.",
    update: (draw) => ({ input: values.value, isReady: values.value !== "", fields: [
      field("New value", values, "value", draw, values.isLong ? { rows: 6 } : { type: "password", autocomplete: "new-password", autofocus: true }),
      field("Show it, and allow several lines", values, "isLong", draw, { type: "checkbox" })] }) });
}

export function secrets({ name, revision }) {
	return h(
		"div", {key : "secrets"},
		whenRead(
			fetched("secrets " + name, revision, (signal) => readSecrets(name, signal)),
			(all) =>
				!all.length
					? h("p", {key : "none"},
					    marked("This deployment has no secrets. They are declared under `secrets:` in the compose file. For others, see "),
					    h("a", {href : "#/" + name + "/variables"},
					      "Variables"),
					    ".")
					: table("Secrets", [ "Secret", "Used by", ACTIONS ],
						all.map(({secret, users}) => ({
								key : secret,
								cells : [
									secret,
									users.join(", ") || "–",
									actions(button(
										"Set",
										() => set(name +
											  "/" +
											  secret),
										{
											"aria-label" :
												"Set " +
													secret
										}))
								]
							})))));
}
