// SPDX-License-Identifier: Apache-2.0
// Applies the patches that patch.h describes. The old value is not changed.
export function patched(old, patch) {
  if (patch.items) {
    return patch.items.flatMap((item) => Array.isArray(item) ? old.slice(item[0], item[0] + item[1]) : [item.value]);
  }
  if (!patch.keys) return patch.value;
  const next = { ...old };
  for (const key of patch.gone) delete next[key];
  for (const [key, change] of Object.entries(patch.keys)) next[key] = patched(old[key], change);
  return next;
}
