// SPDX-License-Identifier: Apache-2.0
// Lists the nodes with their load and their actions.
import { cordon, uncordon } from "./actions.js";
import { ACTIONS, actions, button, h, table, wide } from "./dom.js";
import { drain } from "./drain.js";
import { sparkline } from "./load.js";
import { mayManage, model } from "./model.js";
import { bytes, percent, state } from "./words.js";

function stateOf(node) {
  if (node.liveness === "unreachable") return "unreachable";
  if (node.intent !== "active") return node.intent;
  return model.conditions.some((one) => one.node === node.node && !one.is_note) ? "needs attention" : "ready";
}

// A phone has room only for the percentages.
function disksOf({ disks = [] }) {
  if (!disks.length) return "–";
  return disks.map((disk) => h("div", { key: disk.path, class: "disk" + (disk.low ? " bad" : ""), title: disk.path },
    Math.floor(disk.used_permille / 10) + " %",
    h("small", { class: "wide-only" }, bytes(disk.free_bytes) + " free" + (disks.length > 1 ? " on " + disk.path : ""))));
}

// @load: the last hour, as in load_table.h; may be undefined.
export const nodeTable = (nodes, load) => table("Nodes", ["Name", "State", wide("Replicas"), "Disk", wide("CPU"), wide("Memory"), wide("Version"), ACTIONS], nodes.map((one) => {
  const { node } = one;
  const act = (label, start) => button(label, () => start(node), { key: label, "aria-label": label + " " + node });
  return { key: node, cells: [node, state(stateOf(one)), wide(String((model.status.replicas || []).filter((row) => row.node === node).length)),
    disksOf(one), wide(sparkline(load?.nodes[node]?.cpu, 100, percent)), wide(sparkline(load?.nodes[node]?.memory, 1, bytes)), wide(one.version || "–"),
    actions(mayManage() && [one.intent === "active" ? act("Cordon", cordon) : act("Uncordon", uncordon), one.intent !== "draining" && act("Drain", drain)])] };
}));
