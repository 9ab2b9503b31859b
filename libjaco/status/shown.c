/* SPDX-License-Identifier: Apache-2.0
 *
 * shown.c - see shown.h. */
#include "libjaco/status/shown.h"

#include <string.h>

#include <uthash.h>

#include "libjaco/base/mem.h"

struct jaco_shown {
	char *key;
	char *text;
	UT_hash_handle hh;
};

static struct jaco_shown *find(struct jaco_shown *shown, const char *key)
{
	struct jaco_shown *found;

	HASH_FIND_STR(shown, key, found);
	return found;
}

static void drop(struct jaco_shown **shown, struct jaco_shown *one)
{
	HASH_DEL(*shown, one);
	jaco_free(one->key);
	jaco_free(one->text);
	jaco_free(one);
}

bool jaco_shown_is_news(struct jaco_shown **shown, const char *key, const char *text)
{
	struct jaco_shown *one = find(*shown, key);

	if (one && strcmp(one->text, text) == 0)
		return false;
	if (!one) {
		one = jaco_alloc(sizeof(*one));
		one->key = jaco_strdup(key);
		HASH_ADD_KEYPTR(hh, *shown, one->key, strlen(one->key), one);
	}
	jaco_free(one->text);
	one->text = jaco_strdup(text);
	return true;
}

bool jaco_shown_has(struct jaco_shown *shown, const char *key)
{
	return find(shown, key) != NULL;
}

void jaco_shown_drop(struct jaco_shown **shown, const char *key)
{
	struct jaco_shown *one = find(*shown, key);

	if (one)
		drop(shown, one);
}

void jaco_shown_fini(struct jaco_shown **shown)
{
	struct jaco_shown *one, *next;

	HASH_ITER(hh, *shown, one, next)
		drop(shown, one);
}
