/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/status/shown.h"

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/base/strmap.h"

struct shown_item {
	char *key;
	char *text;
};

struct jaco_shown {
	struct jaco_strmap items;
};

static struct shown_item *shown_find(const struct jaco_shown *shown, const char *key)
{
	return shown ? jaco_strmap_find(&shown->items, key) : NULL;
}

static void shown_item_free(struct shown_item *take_item)
{
	if (!take_item)
		return;
	jaco_free(take_item->key);
	jaco_free(take_item->text);
	jaco_free(take_item);
}

bool jaco_shown_is_news(struct jaco_shown **shown, const char *key, const char *text)
{
	struct shown_item *item = shown_find(*shown, key);

	if (item && jaco_str_eq(item->text, text))
		return false;
	if (!*shown)
		*shown = jaco_alloc(sizeof(**shown));
	if (!item) {
		item = jaco_alloc(sizeof(*item));
		item->key = jaco_strdup(key);
		jaco_strmap_put(&(*shown)->items, item->key, item);
	}
	jaco_free(item->text);
	item->text = jaco_strdup(text);
	return true;
}

bool jaco_shown_has(struct jaco_shown *shown, const char *key)
{
	return shown_find(shown, key) != NULL;
}

const char *jaco_shown_find(const struct jaco_shown *shown, const char *key)
{
	const struct shown_item *item = shown_find(shown, key);

	return item ? item->text : NULL;
}

void jaco_shown_drop(struct jaco_shown **shown, const char *key)
{
	if (*shown)
		shown_item_free(jaco_strmap_remove(&(*shown)->items, key));
}

void jaco_shown_fini(struct jaco_shown **shown)
{
	if (!*shown)
		return;
	for (size_t i = 0; i < (*shown)->items.n_slots; i++)
		shown_item_free((*shown)->items.slots[i].value);
	jaco_strmap_fini(&(*shown)->items);
	jaco_free(*shown);
	*shown = NULL;
}
