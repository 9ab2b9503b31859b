/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/container/owner.h"

#include "tests/lib/test.h"

JT_CASE(user_is_found_by_its_whole_name_and_bad_lines_give_nothing)
{
	static const char text[] = "\napple:x:1:1::/:\napp:x:33:34::/:\nshort:x\n7:x:8:9\n"
				   "huge:x:4294967296:1\nstaff:x:50:ann,bob\nlast:x:5:6";
	struct owner owner;

	JT_TRUE(owner_find(text, "app", &owner.uid, &owner.gid));
	JT_TRUE(owner.uid == 33 && owner.gid == 34);
	JT_TRUE(owner_find(text, "last", &owner.uid, &owner.gid) && owner.gid == 6);
	JT_TRUE(owner_find(text, "staff", &owner.gid, NULL) && owner.gid == 50);
	JT_FALSE(owner_find(text, "ap", &owner.uid, &owner.gid));
	JT_FALSE(owner_find(text, "short", &owner.uid, NULL));
	JT_FALSE(owner_find(text, "huge", &owner.uid, NULL));
	JT_FALSE(owner_find("", "app", &owner.uid, NULL));
}

static bool is_locked_out(uint32_t user, enum tar_kind kind, uint32_t uid, uint32_t gid,
			  uint32_t mode)
{
	struct tar_entry entry = {.kind = kind, .uid = uid, .gid = gid, .mode = mode};

	return owner_is_locked_out((struct owner){user, 34}, &entry);
}

JT_CASE(user_is_locked_out_only_where_another_owner_helps)
{
	JT_TRUE(is_locked_out(33, TAR_FILE, 0, 0, 0664));
	JT_TRUE(is_locked_out(33, TAR_DIR, 0, 34, 0757));
	JT_FALSE(is_locked_out(0, TAR_FILE, 5, 5, 0600));
	JT_FALSE(is_locked_out(33, TAR_FILE, 33, 0, 0600));
	JT_FALSE(is_locked_out(33, TAR_FILE, 0, 34, 0664));
	JT_FALSE(is_locked_out(33, TAR_DIR, 0, 0, 0777));
	JT_FALSE(is_locked_out(33, TAR_FILE, 0, 0, 0444));
	JT_FALSE(is_locked_out(33, TAR_SYMLINK, 0, 0, 0755));
}

JT_MAIN(JT_RUN(user_is_found_by_its_whole_name_and_bad_lines_give_nothing),
	JT_RUN(user_is_locked_out_only_where_another_owner_helps))
