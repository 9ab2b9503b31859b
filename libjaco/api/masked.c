/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/api/masked.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/rules/variables.h"

#define SET_VALUES_MAX 1024 /* of revision.set_values */

/* The cluster reads the type and the device of a volume, and whether it is a bind mount. */
static bool masked_is_volume_option(const char *path, const char *text, struct jaco_arena *arena)
{
	const char *option = jaco_variables_get_part(path, 3, arena);

	return jaco_str_eq(jaco_variables_get_part(path, 2, arena), "driver_opts") &&
	       !jaco_str_eq(option, "type") && !jaco_str_eq(option, "device") &&
	       (!jaco_str_eq(option, "o") || strcasestr(text, "pass") || strstr(text, "secret="));
}

/* Restores and upgrades read where PostgreSQL has its files. */
bool masked_is_possible(const char *path, const char *text, struct jaco_arena *arena)
{
	static const char *const keys[] = {"environment", "command",    "entrypoint", "labels",
					   "annotations", "post_start", "pre_stop"};
	static const char *const inner[] = {"healthcheck test", "logging options", "deploy labels"};
	static const char *const paths[] = {"environment PGDATA",
					    "environment POSTGRES_INITDB_WALDIR"};
	const char *section = jaco_variables_get_part(path, 0, arena);
	const char *key = jaco_variables_get_part(path, 2, arena);
	const char *both =
		jaco_arena_printf(arena, "%s %s", key, jaco_variables_get_part(path, 3, arena));

	if (jaco_str_eq(section, "volumes"))
		return masked_is_volume_option(path, text, arena);
	if (jaco_str_eq(section, "configs"))
		return jaco_str_eq(key, "content");
	return jaco_str_eq(section, "services") &&
	       !jaco_str_is_in(both, paths, JACO_ARRAY_SIZE(paths)) &&
	       (jaco_str_is_in(key, keys, JACO_ARRAY_SIZE(keys)) ||
		jaco_str_is_in(both, inner, JACO_ARRAY_SIZE(inner)) ||
		(jaco_str_starts(key, "x-") && !jaco_str_starts(key, "x-jaco-")));
}

static const char *masked_address(const char *deployment, const struct jaco_desc *desc,
				  struct jaco_arena *arena)
{
	return jaco_arena_printf(arena, "%s %s", jaco_keys_deployment(arena, deployment),
				 desc->name);
}

int masked_seal(const uint8_t key[static JACO_SEAL_KEY_BYTES], const char *deployment,
		const struct jaco_desc *desc, const void *msg, struct jaco_arena *arena,
		struct wire_bin *out, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_SECRET(0), sealed = JACO_BUF_INIT;

	if (jaco_pack(&packed, desc, msg, err) < 0 ||
	    jaco_seal_close_equal(key, masked_address(deployment, desc, arena), packed.data,
				  packed.n, &sealed, err) < 0)
		return jaco_err_pass(err);
	*out = (struct wire_bin){jaco_arena_memdup(arena, sealed.data, sealed.n), sealed.n};
	return 0;
}

int masked_open(const uint8_t key[static JACO_SEAL_KEY_BYTES], const char *deployment,
		const struct jaco_desc *desc, struct wire_bin sealed, struct jaco_arena *arena,
		void *out, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_SECRET(0);

	memset(out, 0, desc->size);
	if (sealed.n == 0)
		return 0;
	if (jaco_seal_open(key, masked_address(deployment, desc, arena), sealed.data, sealed.n,
			   &packed, err) < 0 ||
	    jaco_unpack(desc, packed.data, packed.n, arena, out, err) < 0)
		return jaco_err_wrap(err, "cannot read the variables of %s", deployment);
	return 0;
}

void masked_swap(struct wire_masked *list, struct documents *files)
{
	struct jaco_scalars scalars = jaco_variables_list_scalars(
		list->texts.n ? files->compose_tree : NULL, files->arena);

	for (size_t i = 0; i < list->texts.n; i++) {
		struct wire_variable_use *one = &list->texts.v[i];
		struct jaco_yaml_node *node = jaco_variables_find_scalar(&scalars, one->keys);
		const char *text = one->text;

		if (!node || !text)
			continue;
		one->text = node->text;
		*node = *jaco_yaml_new_text(files->arena, text, node->pos);
		files->is_edited = true;
	}
}

int masked_reveal(const uint8_t key[static JACO_SEAL_KEY_BYTES],
		  const struct wire_revision *revision, struct documents *files,
		  struct wire_masked *out_masks, struct jaco_err *err)
{
	struct wire_masked list;

	if (masked_open(key, revision->deployment, &wire_masked_desc, revision->masked,
			files->arena, &list, err) < 0)
		return jaco_err_pass(err);
	masked_swap(&list, files);
	if (out_masks)
		*out_masks = list;
	return 0;
}

struct wire_revision masked_strip(struct wire_revision revision)
{
	revision.has &=
		~(UINT64_C(1) << wire_revision_masked_ | UINT64_C(1) << wire_revision_variables_);
	revision.masked = revision.variables = (struct wire_bin){.n = 0};
	return revision;
}

/* The values that were set for @revision, as far as it has them. */
static struct wire_strs masked_list_values(const uint8_t key[static JACO_SEAL_KEY_BYTES],
					   const struct wire_revision *revision,
					   struct jaco_arena *arena)
{
	struct wire_strs found = {.n = 0};
	struct wire_variables table;
	struct wire_masked real;
	struct jaco_values values;

	if (masked_open(key, revision->deployment, &wire_masked_desc, revision->masked, arena,
			&real, &JACO_ERR_INIT) < 0 ||
	    masked_open(key, revision->deployment, &wire_variables_desc, revision->variables, arena,
			&table, &JACO_ERR_INIT) < 0)
		return found;
	values = jaco_variables_open(&table, arena);
	for (size_t i = 0; i < table.list.n && found.n < SET_VALUES_MAX; i++) {
		const char *value =
			table.list.v[i].origin == JACO_ORIGIN_SET && table.list.v[i].text
				? jaco_variables_evaluate(&values, &table.list.v[i]).text
				: NULL;

		for (size_t k = 0; value && k < real.texts.n; k++)
			if (real.texts.v[k].text && strstr(real.texts.v[k].text, value))
				wire_strs_add(&found, value, arena);
	}
	jaco_variables_close(&values);
	return found;
}

void masked_deliver(const uint8_t key[static JACO_SEAL_KEY_BYTES], bool is_open,
		    struct wire_entry *entry, struct jaco_arena *arena)
{
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_SECRET(0);
	struct wire_revision revision;

	if (jaco_unpack(&wire_revision_desc, entry->value.data, entry->value.n, arena, &revision,
			NULL) < 0 ||
	    revision.masked.n + revision.variables.n == 0)
		return;
	if (is_open && revision.masked.n > 0) {
		struct documents files = documents_parse_revision(&revision, arena);

		revision.set_values = masked_list_values(key, &revision, arena);
		revision.compose = masked_reveal(key, &revision, &files, NULL, &JACO_ERR_INIT) < 0
					   ? (struct wire_bin){"", 0}
					   : documents_write_own(&files);
	}
	revision = masked_strip(revision);
	(void)jaco_pack(&packed, &wire_revision_desc, &revision, NULL);
	entry->value = (struct wire_bin){jaco_arena_memdup(arena, jaco_buf_str(&packed), packed.n),
					 packed.n};
}

int masked_open_edit(const uint8_t *seal_key, const struct wire_edit *record,
		     struct jaco_arena *arena, struct wire_edit_content *out, struct jaco_err *err)
{
	return masked_open(seal_key, record->deployment, &wire_edit_content_desc, record->sealed,
			   arena, out, err);
}
