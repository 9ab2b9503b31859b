/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/copy/tree.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "tests/lib/test.h"

static struct tree tree;

static bool loads(struct record record)
{
	struct jaco_err err = JACO_ERR_INIT;

	return tree_load(&tree, &record, &err) >= 0;
}

static bool creates(const char *path, mode_t type)
{
	return loads((struct record){.type = RECORD_CREATE, .path = path, .a = type});
}

static bool links(const char *path, const char *owner)
{
	return loads((struct record){
		.type = RECORD_LINK, .path = path, .data = owner, .n = strlen(owner) + 1});
}

static bool hashes(const char *path, uint64_t start, uint64_t end)
{
	static const uint8_t hash[16];

	return loads((struct record){.type = RECORD_HASH,
				     .path = path,
				     .a = start,
				     .b = end,
				     .data = hash,
				     .n = sizeof(hash)});
}

JT_CASE(link_finds_its_owner_among_names_with_the_same_start)
{
	struct entry **files;
	char path[16];

	tree_init(&tree);
	JT_TRUE(creates("0", S_IFDIR) && creates("0/a", S_IFREG));
	for (int i = 10; i < 50; i++) {
		(void)jaco_str_format(path, sizeof(path), "0/a%d", i);
		JT_TRUE(creates(path, S_IFREG));
	}
	JT_TRUE(links("0/b", "0/a") && links("0/c", "0/a49"));
	JT_FALSE(links("0/d", "0/a4"));
	files = tree.root->children[0]->children;
	JT_EQ(tree.root->children[0]->n_children, 43);
	JT_TRUE(files[41]->is_link);
	JT_EQ(files[41]->file, files[0]->file);
	JT_EQ(files[42]->file, files[40]->file);
	JT_NE(files[41]->file, files[42]->file);
	tree_fini(&tree);
}

JT_CASE(names_out_of_order_or_without_a_directory_are_refused)
{
	tree_init(&tree);
	JT_TRUE(creates("0", S_IFDIR) && creates("0/b", S_IFREG));
	JT_FALSE(creates("0/a", S_IFREG));
	JT_FALSE(creates("0/b", S_IFREG));
	JT_FALSE(creates("0/b/c", S_IFREG));
	JT_FALSE(creates("1/a", S_IFREG));
	JT_FALSE(links("0/c", "0"));
	JT_FALSE(loads((struct record){.type = RECORD_REMOVE, .path = "0/b"}));
	JT_FALSE(loads((struct record){.type = RECORD_KEY, .path = "", .data = "short", .n = 5}));
	tree_fini(&tree);
}

/* The sender reads each block into a buffer of BLOCKS_BYTES. */
JT_CASE(blocks_that_overlap_or_cross_a_boundary_are_refused)
{
	tree_init(&tree);
	JT_TRUE(creates("0", S_IFDIR) && creates("0/a", S_IFREG));
	JT_FALSE(hashes("0", 0, 10));
	JT_FALSE(hashes("0/a", 0, BLOCKS_BYTES + 1));
	JT_FALSE(hashes("0/a", 10, 10));
	JT_TRUE(hashes("0/a", 4096, BLOCKS_BYTES));
	JT_FALSE(hashes("0/a", 8192, 9000));
	JT_FALSE(hashes("0/a", UINT64_MAX - 1, UINT64_MAX));
	JT_TRUE(hashes("0/a", 3UL * BLOCKS_BYTES, 3UL * BLOCKS_BYTES + 1));
	JT_EQ(tree.root->children[0]->children[0]->blocks.n, 2);
	tree_fini(&tree);
}

JT_MAIN(JT_RUN(link_finds_its_owner_among_names_with_the_same_start),
	JT_RUN(names_out_of_order_or_without_a_directory_are_refused),
	JT_RUN(blocks_that_overlap_or_cross_a_boundary_are_refused))
