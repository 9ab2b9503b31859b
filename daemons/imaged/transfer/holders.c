/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/transfer/holders.h"

#include <string.h>

#include "daemons/imaged/store/platform.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/str.h"
#include "libjaco/base/strmap.h"

void holders_clear(struct holders *holders)
{
	jaco_arena_fini(&holders->arena);
	holders->n = holders->n_layers = 0;
	holders->is_silent = false;
	holders->other_platform[0] = '\0';
}

static void holders_hash_layers(const char *const *layers, size_t n,
				char out[static JACO_SHA256_TEXT_BYTES])
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	for (size_t i = 0; i < n; i++)
		jaco_buf_add_str(&text, layers[i]);
	out[0] = '\0';
	if (n)
		jaco_sha256_text(text.data, text.n, out);
}

static void holders_copy_layers(struct holders *holders, const struct wire_strs *layers)
{
	jaco_arena_fini(&holders->arena);
	holders->layers =
		jaco_arena_alloc_n(&holders->arena, layers->n + 1, sizeof(*holders->layers));
	holders->n_layers = layers->n;
	for (size_t i = 0; i < layers->n; i++)
		holders->layers[i] = jaco_arena_strdup(&holders->arena, layers->v[i]);
}

static bool holders_is_newest(const struct holders *holders, uint64_t created)
{
	for (size_t i = 0; i < holders->n; i++)
		if (holders->items[i].created >= created)
			return false;
	return true;
}

void holders_add(struct holders *holders, const struct wire_image_row *row, const char *platform,
		 bool only_built)
{
	struct holder *holder = &holders->items[holders->n];

	if (!row->id) {
		holders->is_silent = true;
		return;
	}
	if (row->digest && only_built)
		return;
	if (!platform_fits(row->platform ? row->platform : "", platform)) {
		jaco_str_format(holders->other_platform, sizeof(holders->other_platform),
				"%.60s has it for %.40s", row->node, row->platform);
		return;
	}
	if (holders->n == JACO_NODES_MAX || !jaco_str_copy(holder->id, sizeof(holder->id), row->id))
		return;
	jaco_str_copy(holder->node, sizeof(holder->node), row->node);
	holders_hash_layers(row->layers.v, row->layers.n, holder->layers);
	if (holders_is_newest(holders, row->created)) /* holders_choose() picks the same one */
		holders_copy_layers(holders, &row->layers);
	holder->bytes = row->bytes;
	holder->created = row->created;
	holders->n++;
}

void holders_choose(struct holders *holders, const char *host)
{
	static const uint64_t seed[2] = {0};
	const struct holder *newest = &holders->items[0];
	struct holder chosen;
	size_t n = 0, first;

	for (size_t i = 1; i < holders->n; i++)
		if (holders->items[i].created > newest->created)
			newest = &holders->items[i];
	chosen = *newest;
	for (size_t i = 0; i < holders->n; i++)
		if (jaco_str_eq(holders->items[i].id, chosen.id))
			holders->items[n++] = holders->items[i];
	JACO_ASSERT(n > 0); /* includes the newest itself */
	holders->n = n;
	first = jaco_siphash(seed, host, strlen(host)) % n;
	chosen = holders->items[0];
	holders->items[0] = holders->items[first];
	holders->items[first] = chosen;
}

bool holder_has(const struct holder *holder, const struct engine_image *image)
{
	const char *layers[ENGINE_LAYERS_MAX];
	char digest[JACO_SHA256_TEXT_BYTES];

	for (size_t i = 0; i < image->n_layers; i++)
		layers[i] = image->layers[i];
	holders_hash_layers(layers, image->n_layers, digest);
	return jaco_str_eq(image->id, holder->id) ||
	       (digest[0] && jaco_str_eq(digest, holder->layers));
}
