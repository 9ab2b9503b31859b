/* SPDX-License-Identifier: Apache-2.0
 *
 * test_rollback.c - what a rollback returns, keeps and gives up. */
#include "libjaco/rules/rollback.h"

#include "tests/lib/test.h"

static enum jaco_rollback_fate decide(struct jaco_rollback_facts facts,
				      struct jaco_rollback_value value,
				      struct jaco_rollback_database *database)
{
	facts.values = &value;
	facts.n_values = 1;
	facts.databases = database;
	facts.n_databases = database != NULL;
	(void)jaco_rollback_decide(&facts);
	return value.fate;
}

static const struct jaco_rollback_facts code = {.only_values = false},
					values = {.only_values = true};

JT_CASE(a_value_returns_only_by_itself_or_with_its_image)
{
	struct jaco_rollback_value key = {"KEY", .is_set = true};

	JT_EQ(decide(code, key, NULL), JACO_ROLLBACK_STAYS);
	JT_EQ(decide(values, key, NULL), JACO_ROLLBACK_RETURNS);
	key.chooses_image = true;
	JT_EQ(decide(code, key, NULL), JACO_ROLLBACK_RETURNS);
}

JT_CASE(a_password_follows_its_database)
{
	struct jaco_rollback_database db = {"db", .login = JACO_LOGIN_REFUSED};
	struct jaco_rollback_value password = {"PASSWORD", .is_set = true, .password_of = &db};

	JT_EQ(decide(values, password, &db), JACO_ROLLBACK_PASSWORD);
	db.login = JACO_LOGIN_UNKNOWN;
	JT_EQ(decide(values, password, &db), JACO_ROLLBACK_RETURNS);
	db.has_new_password = true;
	JT_EQ(decide(values, password, &db), JACO_ROLLBACK_PASSWORD);
	db.is_replaced = true;
	JT_EQ(decide(code, password, &db), JACO_ROLLBACK_RETURNS);
}

JT_CASE(a_converted_database_returns_only_with_its_data)
{
	struct jaco_rollback_database db = {"db", .is_converted = true};
	struct jaco_rollback_value tag = {"TAG", .is_set = true, .chooses_image = true,
					  .version_of = &db};
	struct jaco_rollback_facts facts = {.databases = &db, .n_databases = 1};

	JT_EQ(decide(values, tag, &db), JACO_ROLLBACK_VERSION);
	JT_TRUE(jaco_rollback_decide(&facts).is_futile);
	facts.has_other_changes = true;
	JT_FALSE(jaco_rollback_decide(&facts).is_futile);
	db.is_replaced = true;
	JT_EQ(decide(values, tag, &db), JACO_ROLLBACK_RETURNS);
	JT_FALSE(db.keeps_image);
}

JT_CASE(an_automatic_rollback_removes_one_suspect_at_a_time)
{
	struct jaco_rollback_value both[] = {{"A", .is_set = true},
					     {"B", .is_set = true, .is_latest = true}};
	struct jaco_rollback_facts facts = {.is_automatic = true, .values = both, .n_values = 2};

	JT_TRUE(jaco_rollback_decide(&facts).is_retry);
	JT_TRUE(both[0].fate == JACO_ROLLBACK_STAYS && both[1].fate == JACO_ROLLBACK_STAYS);
	facts.only_values = true;
	JT_TRUE(jaco_rollback_decide(&facts).is_retry);
	JT_TRUE(both[0].fate == JACO_ROLLBACK_SUSPECTED && both[1].fate == JACO_ROLLBACK_STAYS);
	both[0].is_latest = true;
	JT_FALSE(jaco_rollback_decide(&facts).is_retry);
	JT_TRUE(both[0].fate == JACO_ROLLBACK_RETURNS && both[1].fate == JACO_ROLLBACK_RETURNS);
}

JT_CASE(the_loss_begins_with_the_oldest_backup)
{
	struct jaco_rollback_part parts[] = {{"db", 900}, {"files", 500, 400}};
	struct jaco_rollback_facts facts = {.parts = parts, .n_parts = 2};

	JT_EQ(jaco_rollback_decide(&facts).since_ms, 500);
	parts[1].restored_ms = 600;
	JT_TRUE(jaco_rollback_decide(&facts).obstacle == &parts[1]);
	JT_EQ(jaco_rollback_decide(&facts).since_ms, 0);
	parts[0].saved_ms = 0;
	JT_TRUE(jaco_rollback_decide(&facts).obstacle == &parts[0]);
}

JT_MAIN(JT_RUN(a_value_returns_only_by_itself_or_with_its_image),
	JT_RUN(a_password_follows_its_database),
	JT_RUN(a_converted_database_returns_only_with_its_data),
	JT_RUN(an_automatic_rollback_removes_one_suspect_at_a_time),
	JT_RUN(the_loss_begins_with_the_oldest_backup))
