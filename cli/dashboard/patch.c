/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/dashboard/patch.h"

#include "libjaco/base/buf.h"
#include "libjaco/wire/print.h"

static json_t *patch_object(json_t *before, json_t *after)
{
	json_t *keys = json_object(), *gone = json_array(), *value;
	const char *key;

	json_object_foreach(after, key, value)
	{
		json_t *patch = patch_make(json_object_get(before, key), value);

		if (patch)
			json_object_set_new(keys, key, patch);
	}
	json_object_foreach(before, key, value) if (!json_object_get(after, key))
		json_array_append_new(gone, json_string(key));
	return json_pack("{s:o, s:o}", "keys", keys, "gone", gone);
}

static const char *patch_print(struct jaco_buf *text, const json_t *item)
{
	jaco_buf_reset(text);
	jaco_json_print_compact(text, item);
	return jaco_buf_str(text);
}

/* Most items are the same objects, which need not be read. */
static bool patch_is_same(const json_t *before, size_t i, const json_t *after, size_t k)
{
	const json_t *a = json_array_get(before, i), *b = json_array_get(after, k);

	return a && (a == b || json_equal(a, b));
}

static void patch_add_run(json_t *items, size_t from, size_t n)
{
	if (n > 0)
		json_array_append_new(items, json_pack("[I, I]", (json_int_t)from, (json_int_t)n));
}

/* Only the items between the common head and tail are searched for. */
static json_t *patch_array(const json_t *before, const json_t *after)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	json_t *items = json_array(), *positions = json_object();
	size_t head = 0, old_end = json_array_size(before), end = json_array_size(after);

	while (patch_is_same(before, head, after, head))
		head++;
	for (; old_end > head && end > head && patch_is_same(before, old_end - 1, after, end - 1);
	     end--)
		old_end--;
	for (size_t i = old_end; i-- > head;)
		json_object_set_new_nocheck(positions,
					    patch_print(&text, json_array_get(before, i)),
					    json_integer((json_int_t)i));
	patch_add_run(items, 0, head);
	for (size_t i = head, n; i < end; i += n) {
		json_t *item = json_array_get(after, i);
		const json_t *found = json_object_get(positions, patch_print(&text, item));
		size_t from = (size_t)json_integer_value(found);

		n = 1;
		while (found && i + n < end && patch_is_same(before, from + n, after, i + n))
			n++;
		if (found)
			patch_add_run(items, from, n);
		else
			json_array_append_new(items, json_pack("{s:O}", "value", item));
	}
	patch_add_run(items, old_end, json_array_size(before) - old_end);
	json_decref(positions);
	return json_pack("{s:o}", "items", items);
}

json_t *patch_make(json_t *before, json_t *after)
{
	if (json_equal(before, after))
		return NULL;
	if (json_is_object(before) && json_is_object(after))
		return patch_object(before, after);
	if (json_is_array(before) && json_is_array(after))
		return patch_array(before, after);
	return json_pack("{s:O}", "value", after);
}
