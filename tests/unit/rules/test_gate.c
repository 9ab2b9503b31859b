/* SPDX-License-Identifier: Apache-2.0
 *
 * A cluster mixes two releases at most, and uses new features once it has one. */
#include "libjaco/rules/gate.h"

#include "libjaco/daemon/keys.h"
#include "tests/lib/test.h"

static void put_node(struct jaco_view *view, const char *host, uint32_t level)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	jaco_auto(jaco_buf) struct jaco_buf raw = JACO_BUF_INIT;
	struct wire_node node = {.host = host, .knows = level};
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_pack(&raw, &wire_node_desc, &node, &err), &err);
	JT_OK(jaco_view_put(view, jaco_keys_node(&arena, host), ++view->revision, raw.data, raw.n,
			    &err),
	      &err);
}

JT_CASE(new_feature_waits_for_the_last_member)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct jaco_err err = JACO_ERR_INIT;

	put_node(&view, "n1", JACO_RELEASE_LEVEL + 1);
	put_node(&view, "n2", JACO_RELEASE_LEVEL - 1);
	JT_FAILS_WITH(jaco_gate_require(&view, "this", &err), UNAVAILABLE, "but n2 has", &err);
	put_node(&view, "n2", JACO_RELEASE_LEVEL);
	JT_OK(jaco_gate_require(&view, "this", &err), &err);
}

JT_CASE(only_the_previous_release_is_old_enough)
{
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_release_check("n2", "x", JACO_RELEASE_LEVEL + 1, &err), &err);
	JT_OK(jaco_release_check("n2", "x", JACO_RELEASE_LEVEL - 1, &err), &err);
	JT_FAILS_WITH(jaco_release_check("n2", "x", JACO_RELEASE_LEVEL - 2, &err),
		      VALIDATION_FAILED, "Install " JACO_RELEASE_PREVIOUS, &err);
}

JT_MAIN(JT_RUN(new_feature_waits_for_the_last_member),
	JT_RUN(only_the_previous_release_is_old_enough))
