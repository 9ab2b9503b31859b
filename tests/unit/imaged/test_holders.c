/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/transfer/holders.h"

#include "libjaco/base/str.h"
#include "tests/lib/test.h"

#define HERE "linux/amd64"

static const char *lower = "sha256:aa", *upper = "sha256:bb";

static struct wire_image_row row(const char *node, const char *id, uint64_t created,
				 const char **layers, size_t n)
{
	return (struct wire_image_row){.node = node,
				       .id = id,
				       .platform = HERE,
				       .created = created,
				       .layers = {layers, n}};
}

JT_CASE(only_holders_of_the_newest_image_are_kept)
{
	const char *both[] = {lower, upper};
	struct wire_image_row rows[] = {row("n1", "old", 1000, both, 1),
					row("n2", "new", 2000, both, 2),
					row("n3", "new", 2000, both, 2)};
	struct holders holders = {.n = 0};
	struct engine_image image = {.id = "other-store", .n_layers = 2};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(rows); i++)
		holders_add(&holders, &rows[i], HERE, false);
	holders_choose(&holders, "n4");
	JT_EQ(holders.n, 2);
	JT_STR(holders.items[0].id, "new");
	JT_EQ(holders.n_layers, 2);
	JT_STR(holders.layers[1], upper);

	jaco_str_copy(image.layers[0], sizeof(image.layers[0]), lower);
	JT_FALSE(holder_has(&holders.items[0], &image));
	jaco_str_copy(image.layers[1], sizeof(image.layers[1]), upper);
	JT_TRUE(holder_has(&holders.items[0], &image));
	holders_clear(&holders);
	JT_EQ(holders.n, 0);
}

JT_CASE(unsuitable_holders_are_skipped)
{
	struct wire_image_row pulled = row("n1", "a", 2000, NULL, 0);
	struct wire_image_row foreign = row("n2", "b", 2000, NULL, 0);
	struct wire_image_row silent = {.node = "n3"};
	struct holders holders = {.n = 0};

	pulled.digest = "web@sha256:cc";
	foreign.platform = "linux/s390x";
	holders_add(&holders, &pulled, HERE, true);
	holders_add(&holders, &foreign, HERE, false);
	holders_add(&holders, &silent, HERE, false);
	JT_EQ(holders.n, 0);
	JT_STR(holders.other_platform, "n2 has it for linux/s390x");
	JT_TRUE(holders.is_silent);
	holders_add(&holders, &pulled, HERE, false);
	JT_EQ(holders.n, 1);
	holders_clear(&holders);
}

JT_MAIN(JT_RUN(only_holders_of_the_newest_image_are_kept), JT_RUN(unsuitable_holders_are_skipped))
