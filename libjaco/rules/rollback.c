/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/rules/rollback.h"

#include "libjaco/base/assert.h"

/* Rules 2 and 3.  A database that does not answer probably has the last password that it took. */
static void rollback_decide_database(struct jaco_rollback_database *database)
{
	bool refuses = database->login == JACO_LOGIN_REFUSED ||
		       (database->login == JACO_LOGIN_UNKNOWN && database->has_new_password);

	database->keeps_image = database->is_converted && !database->is_replaced;
	database->keeps_password = refuses && !database->is_replaced;
}

/* Rules 1 to 3. */
static enum jaco_rollback_fate rollback_decide_value(const struct jaco_rollback_facts *facts,
						     const struct jaco_rollback_value *value)
{
	if (value->password_of && value->password_of->keeps_password)
		return JACO_ROLLBACK_PASSWORD;
	if (value->version_of && value->version_of->keeps_image)
		return JACO_ROLLBACK_VERSION;
	if (!value->is_set || value->chooses_image || facts->only_values ||
	    (value->password_of && value->password_of->is_replaced))
		return JACO_ROLLBACK_RETURNS;
	return JACO_ROLLBACK_STAYS;
}

/* Rule 4, for the values of several commands. */
static void rollback_separate_suspects(const struct jaco_rollback_facts *facts)
{
	size_t n_latest = 0, n_earlier = 0;

	for (size_t i = 0; i < facts->n_values; i++) {
		const struct jaco_rollback_value *value = &facts->values[i];

		n_latest += value->is_set && jaco_rollback_returns(value) && value->is_latest;
		n_earlier += value->is_set && jaco_rollback_returns(value) && !value->is_latest;
	}
	for (size_t i = 0; n_latest > 0 && n_earlier > 0 && i < facts->n_values; i++) {
		struct jaco_rollback_value *value = &facts->values[i];

		if (value->is_set && jaco_rollback_returns(value))
			value->fate =
				value->is_latest ? JACO_ROLLBACK_STAYS : JACO_ROLLBACK_SUSPECTED;
	}
}

/* Rules 5 and 6. */
static void rollback_decide_data(const struct jaco_rollback_facts *facts, struct jaco_rollback *out)
{
	for (size_t i = 0; i < facts->n_parts; i++) {
		const struct jaco_rollback_part *part = &facts->parts[i];

		if (!part->saved_ms || part->restored_ms > part->saved_ms) {
			out->obstacle = part;
			out->since_ms = 0;
			return;
		}
		if (!out->since_ms || part->saved_ms < out->since_ms)
			out->since_ms = part->saved_ms;
	}
}

static void rollback_assert(const struct jaco_rollback_facts *facts,
			    const struct jaco_rollback *result)
{
	for (size_t i = 0; i < facts->n_values; i++) {
		const struct jaco_rollback_value *value = &facts->values[i];
		const struct jaco_rollback_database *its = value->password_of;

		JACO_ASSERT(value->fate != JACO_ROLLBACK_STAYS || facts->is_automatic ||
			    !(value->chooses_image || facts->only_values)); /* rule 1 */
		JACO_ASSERT(!its || its->login != JACO_LOGIN_REFUSED || its->is_replaced ||
			    !jaco_rollback_returns(value)); /* rule 2 */
		JACO_ASSERT(!its || !its->is_replaced || facts->is_automatic ||
			    value->fate == JACO_ROLLBACK_VERSION ||
			    jaco_rollback_returns(value)); /* rule 2 */
		JACO_ASSERT(value->fate != JACO_ROLLBACK_SUSPECTED ||
			    result->is_retry); /* rule 4 */
	}
	for (size_t i = 0; i < facts->n_databases; i++)
		JACO_ASSERT(!facts->databases[i].is_converted || facts->databases[i].is_replaced ||
			    facts->databases[i].keeps_image); /* rule 3 */
	JACO_ASSERT(!result->obstacle || !result->since_ms);  /* rule 5 */
	for (size_t i = 0; result->since_ms && i < facts->n_parts; i++)
		JACO_ASSERT(facts->parts[i].restored_ms <= facts->parts[i].saved_ms &&
			    result->since_ms <= facts->parts[i].saved_ms); /* rules 5 and 6 */
}

struct jaco_rollback jaco_rollback_decide(const struct jaco_rollback_facts *facts)
{
	struct jaco_rollback result = {.is_retry = facts->is_automatic && facts->has_suspects};
	bool keeps_any = false, returns_any = facts->has_other_changes;

	for (size_t i = 0; i < facts->n_databases; i++) {
		struct jaco_rollback_database *database = &facts->databases[i];

		rollback_decide_database(database);
		keeps_any |= database->keeps_image || database->keeps_password;
		if (database->keeps_image && !result.kept_database)
			result.kept_database = database->service;
	}
	for (size_t i = 0; i < facts->n_values; i++)
		facts->values[i].fate = rollback_decide_value(facts, &facts->values[i]);
	if (facts->is_automatic && facts->only_values)
		rollback_separate_suspects(facts);
	for (size_t i = 0; i < facts->n_values; i++) {
		const struct jaco_rollback_value *value = &facts->values[i];

		result.is_retry |= facts->is_automatic && value->fate == JACO_ROLLBACK_STAYS;
		returns_any |= jaco_rollback_returns(value);
	}
	result.is_futile = keeps_any && !returns_any;
	rollback_decide_data(facts, &result);
	rollback_assert(facts, &result);
	return result;
}
