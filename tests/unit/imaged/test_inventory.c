/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/archive/inventory.h"

#include "tests/unit/imaged/image_archives.h"

#define NONE FILES("5:etc/", "")

/* The upper layer is compressed.  With NULL, it has an unknown format. */
static void make_image(const char *const *lower, const char *const *upper, struct jaco_buf *out)
{
	jaco_auto(jaco_buf) struct jaco_buf layer = JACO_BUF_INIT;
	char packed[4096] = "BZh";
	size_t n = sizeof(packed);

	make_archive(lower, &layer);
	add_entry(out, '0', "lower", layer.data, layer.n);
	if (upper) {
		jaco_buf_reset(&layer);
		make_archive(upper, &layer);
		n = ZSTD_compress(packed, sizeof(packed), layer.data, layer.n, 1);
	}
	add_entry(out, '0', "upper", packed, n);
	add_entry(out, '0', "config", memset(packed, '{', 600), 600);
	jaco_buf_add(out, zeros, sizeof(zeros));
}

static bool finds(const char *damage, const char *const *lower, const char *const *upper,
		  const char *const *unpacked)
{
	jaco_auto(jaco_buf) struct jaco_buf image = JACO_BUF_INIT, export = JACO_BUF_INIT;
	bool is_right = true;

	make_image(lower, upper, &image);
	make_archive(unpacked, &export);
	for (size_t step = 1; step < 100000; step *= 37) {
		struct inventory *inventory = inventory_new();
		const char *found;

		for (size_t i = 0; i < image.n; i += step)
			inventory_feed_image(inventory, image.data + i,
					     JACO_MIN(step, image.n - i));
		for (size_t i = 0; i < export.n; i += step)
			inventory_feed_export(inventory, export.data + i,
					      JACO_MIN(step, export.n - i));
		found = inventory_find_damage(inventory);
		is_right &= jaco_str_eq(found ? found : "", damage);
		inventory_free(inventory);
	}
	return is_right;
}

JT_CASE(empty_or_changed_file_is_damage)
{
	JT_TRUE(finds("a", FILES("./a", "one", "b", ""), NONE, FILES("b", "", "a", "")));
	JT_TRUE(finds("a", NONE, FILES("a", "one"), FILES("a", "two")));
}

JT_CASE(long_names_are_compared_in_full)
{
	const char *const *layer = FILES("L:@", "cut/long", "cut", "one", "cut", "");

	JT_TRUE(finds("cut/long", layer, NONE, FILES("x:p", "17 path=cut/long\n", "cut", "")));
	JT_TRUE(finds("", layer, NONE, FILES("x:p", "17 path=cut/long\n", "cut", "one")));
}

JT_CASE(changes_by_layers_and_by_the_engine_are_no_damage)
{
	JT_TRUE(finds("", FILES("a", "one"), FILES("a", ""), FILES("a", "")));
	JT_TRUE(finds("", FILES("a", "one"), FILES("b", "two", "1:a", ""),
		      FILES("a", "two", "1:b", "")));
	JT_TRUE(finds("", FILES("etc/hosts", "one"), NONE, FILES("etc/hosts", "", "new", "")));
}

JT_CASE(layer_that_cannot_be_read_proves_nothing)
{
	JT_TRUE(finds("", FILES("a", "one"), NULL, FILES("a", "two")));
	JT_TRUE(finds("", NONE, FILES("x:p", "22 GNU.sparse.major=1\n", "a", "map"),
		      FILES("a", "two")));
}

JT_MAIN(JT_RUN(empty_or_changed_file_is_damage), JT_RUN(long_names_are_compared_in_full),
	JT_RUN(changes_by_layers_and_by_the_engine_are_no_damage),
	JT_RUN(layer_that_cannot_be_read_proves_nothing))
