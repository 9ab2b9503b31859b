/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/deploy/rollback_values.h"

#include <inttypes.h>
#include <stdio.h>

#include "cli/terminal/out.h"

static const char *rollback_values_join(struct cli *cli, const struct wire_strs *names,
					const char *gap)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	for (size_t i = 0; i < names->n; i++)
		jaco_buf_printf(&text, "%s%s", i ? gap : "", names->v[i]);
	return out_printable(&cli->arena, jaco_arena_strdup(&cli->arena, jaco_buf_str(&text)));
}

/* What stays is printed also with --quiet, since the result differs from the target. */
void rollback_values_print(struct cli *cli, const char *deployment,
			   const struct wire_rolled_back *result)
{
	if (!result)
		return;
	if (result->returned.n > 0)
		out_say(cli, "%s %s the value%s of revision %" PRIu64 " again",
			rollback_values_join(cli, &result->returned, ", "),
			result->returned.n == 1 ? "has" : "have", OUT_S(result->returned.n),
			result->revision);
	if (result->kept.n > 0)
		fprintf(stderr,
			"warning: the rollback keeps %s: a value that was set after revision "
			"%" PRIu64
			" may replace a leaked key. To return that too, run: jaco env set %s %s "
			"--from %" PRIu64 "\n",
			rollback_values_join(cli, &result->kept, ", "), result->revision,
			deployment, rollback_values_join(cli, &result->kept, " "),
			result->revision);
	if (result->passwords.n > 0)
		fprintf(stderr,
			"warning: the rollback keeps %s, since the database no longer accepts the "
			"earlier password. To return that too, change it in the database, and run: "
			"jaco rollback %s --to %" PRIu64 "\n",
			rollback_values_join(cli, &result->passwords, ", "), deployment,
			result->revision);
	for (size_t i = 0; i < result->databases.n; i++)
		fprintf(stderr, "warning: %s/%s keeps %s, which has converted its files\n",
			deployment, result->databases.v[i].key,
			out_printable(&cli->arena, result->databases.v[i].value));
}
