/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/engine/owners.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/engine/create/tar.h"
#include "tests/lib/test.h"

#define FIRST 500000u
#define FAR   3000000u /* more than a header has digits for */

static void add_extra(struct jaco_buf *out, const char *records)
{
	size_t at = out->n;

	JT_TRUE(tar_add(out, "pax", 0600, 0, 0, records, strlen(records)));
	out->data[at + 156] = 'x';
}

/* What comes out is what goes in with other owners, however it is cut; sums are tar's to judge. */
static void expect(uint32_t first, const struct jaco_buf *in, const struct jaco_buf *want)
{
	static const size_t parts[] = {1, 7, 511, 512, 513, 100000};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(parts); i++) {
		struct owners owners = {.uid = first, .gid = first};
		jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;

		for (size_t at = 0; at < in->n; at += parts[i])
			owners_pass(&owners, in->data + at, JACO_MIN(parts[i], in->n - at), &out);
		owners_fini(&owners);
		JT_EQ(out.n, want->n);
		for (size_t at = 0; at < out.n; at++)
			if (out.data[at] != want->data[at] && (at % 512 < 148 || at % 512 >= 156))
				fail_msg("byte %zu", at);
	}
}

JT_CASE(owners_are_mapped_to_container_ids_and_other_bytes_unchanged)
{
	jaco_auto(jaco_buf) struct jaco_buf in = JACO_BUF_INIT, want = JACO_BUF_INIT;
	char data[1500];

	memset(data, 'd', sizeof(data));
	for (int i = 0; i < 2; i++) {
		struct jaco_buf *buf = i ? &want : &in;
		uint32_t by = i ? 0 : FIRST;

		JT_TRUE(tar_add(buf, "a", 0644, 33 + by, 44 + by, data, sizeof(data)));
		JT_TRUE(tar_add(buf, "b", 0644, by, by, data, 512));
		JT_TRUE(tar_add(buf, "of the host", 0644, 7, 7, data, 0));
		tar_end(buf);
	}
	expect(FIRST, &in, &want);
}

JT_CASE(large_ids_in_pax_records_are_mapped_at_the_same_width)
{
	jaco_auto(jaco_buf) struct jaco_buf in = JACO_BUF_INIT, want = JACO_BUF_INIT;

	add_extra(&in, "15 uid=3000033\n15 gid=3000000\n13 size=1024\n12 path=a=b\n");
	add_extra(&want, "15 uid=0000033\n15 gid=0000000\n13 size=1024\n12 path=a=b\n");
	for (int i = 0; i < 2; i++) {
		struct jaco_buf *buf = i ? &want : &in;
		char content[1024] = "no header, though it looks like none";

		JT_TRUE(tar_add(buf, "a", 0644, 0, 0, "", 0)); /* its size is in the record */
		jaco_buf_add(buf, content, sizeof(content));
		JT_TRUE(tar_add(buf, "b", 0644, 1, 1, "", 0));
		tar_end(buf);
	}
	expect(FAR, &in, &want);
}

JT_MAIN(JT_RUN(owners_are_mapped_to_container_ids_and_other_bytes_unchanged),
	JT_RUN(large_ids_in_pax_records_are_mapped_at_the_same_width))
