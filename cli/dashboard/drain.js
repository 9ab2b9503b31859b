// SPDX-License-Identifier: Apache-2.0
// Drains a node, after moving the data that `jaco node drain --dry-run` lists.
import { confirm } from "./actions.js";
import { field, h } from "./dom.js";
import { model } from "./model.js";
import {explain, read} from "./run.js";

const STAY = "-";

export function drain(node) {
  const others = model.nodes.filter((one) => one.node !== node && one.intent === "active" && one.liveness !== "unreachable")
    .map((one) => one.node);
  const values = {}; // the target of each volume, and force
  let plan = null;

  const prepare = async (signal) => {
	  plan = await read([ "node", "drain", node, "--dry-run" ], {signal})
			 .then(({warning, standbys = [], moves}) => ({
				       warning,
				       standbys : standbys.map((one) => one.deployment + "/" +
									one.service),
				       volumes : moves.map((one) => {
					       values[one.data] = others.includes(one.node)
									  ? one.node
									  : others[0] || STAY;
					       return one.data;
				       })
			       }),
			       (error) => ({error : explain(error)}));
  };
  const update = (draw) => {
    if (!plan || plan.error) return { isReady: false, fields: h("p", { key: "wait", class: plan ? "notice bad" : "muted", role: "status" },
      plan ? plan.error : "Looking for data on " + node + " …") };
    const moved = plan.volumes.filter((ref) => values[ref] !== STAY);
    const stays = moved.length < plan.volumes.length;
    return { isDangerous: Boolean(plan.warning), continues: moved.length > 0 &&
        "If you close this dialog, the current move continues, but the next steps do not run.",
      commands: [...moved.map((ref) => ["volume", "move", ref, values[ref]]),
        ["node", "drain", node, ...stays || values.force ? ["--force"] : [], "--no-wait"]],
      fields: [plan.warning && h("p", { key: "warning", class: "notice bad", role: "alert" }, plan.warning + "."),
        plan.standbys.length > 0 && h("p", { key: "standbys" }, "These move to their standbys, and lose nothing: " + plan.standbys.join(", ") + "."),
        plan.volumes.length > 0 && h("p", { key: "data" }, "A service stays with its data. To move it, JACO copies the data, and stops the " +
          "service for the last changes."),
        plan.volumes.map((ref) => field("Data of " + ref, values, ref, draw, { autofocus: true,
          choices: [...others.map((one) => [one, "Move to " + one]), [STAY, "Leave on " + node + ", with its service"]] })),
        !stays && h("details", { key: "more" }, h("summary", null, "If replicas cannot move"),
          field("Leave them on " + node + ", and move the others", values, "force", draw, { type: "checkbox",
            hint: "Otherwise the drain is refused, and says which ones they are." }))] };
  };
  confirm({ title: "Drain " + node, label: "Drain", outcome: "The replicas of " + node + " are moving to other nodes.", prepare, update,
    effect: "Moves the replicas of " + node + " to other nodes, and places no new ones on it." });
}
