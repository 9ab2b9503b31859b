// SPDX-License-Identifier: Apache-2.0
// Lists the nodes with their load and their actions.
import { cordon, uncordon } from "./actions.js";
import { ACTIONS, actions, button, table, wide } from "./dom.js";
import { drain } from "./drain.js";
import { sparkline } from "./load.js";
import { mayManage, model } from "./model.js";
import { bytes, percent, state } from "./words.js";

function stateOf(node) {
  if (node.liveness === "unreachable") return "unreachable";
  if (node.intent !== "active") return node.intent;
  return model.conditions.some((one) => one.node === node.node && !one.is_note) ? "needs attention" : "ready";
}

// @load: the last hour, as in load_table.h; may be undefined.
export const nodeTable = (nodes, load) => table("Nodes", ["Name", "State", "Replicas", wide("CPU"), wide("Memory"), wide("Version"), ACTIONS], nodes.map((one) => {
  const { node } = one;
  const act = (label, start) => button(label, () => start(node), { key: label, "aria-label": label + " " + node });
  return { key: node, cells: [node, state(stateOf(one)), String((model.status.replicas || []).filter((row) => row.node === node).length),
    wide(sparkline(load?.nodes[node]?.cpu, 100, percent)), wide(sparkline(load?.nodes[node]?.memory, 1, bytes)), wide(one.version || "–"),
    actions(mayManage() && [one.intent === "active" ? act("Cordon", cordon) : act("Uncordon", uncordon), one.intent !== "draining" && act("Drain", drain)])] };
}));
