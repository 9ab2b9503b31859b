/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/standby/postgres.h"

#include "daemons/runtimed/standby/pg_follower.h"
#include "daemons/runtimed/standby/pg_primary.h"
#include "libjaco/base/str.h"

static bool postgres_has_copy(const struct standby *standby)
{
	return jaco_str_eq(standby->record->node, standby->rt->daemon->host);
}

static bool postgres_retire(struct standby *standby)
{
	return postgres_has_copy(standby) ? pg_follower_retire(standby)
					  : pg_primary_retire(standby);
}

static void postgres_end(struct standby *standby)
{
	if (postgres_has_copy(standby))
		pg_follower_end(standby);
	else
		pg_primary_end(standby);
}

const struct standby_driver postgres_driver = {.serve = pg_primary_serve,
					       .follow = pg_follower_step,
					       .seal = pg_follower_step,
					       .retire = postgres_retire,
					       .end = postgres_end};
