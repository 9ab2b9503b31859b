/* SPDX-License-Identifier: Apache-2.0
 *
 * Which words of a container's output are secret, and which must stay readable. */
#include "daemons/runtimed/decide/mask.h"

#include "libjaco/base/str.h"
#include "tests/lib/test.h"

static const char *hide(const struct mask *mask, const char *text)
{
	static char out[512];

	(void)jaco_str_copy(out, sizeof(out), text);
	mask_apply(&mask, 1, out);
	return out;
}

JT_CASE(password_of_any_url_is_masked)
{
	static const char *const rows[][2] = {
		{"to postgres://me:p%zz@db/shop: no", "to postgres://me:***@db/shop: no"},
		{"redis://:a@b/c#d@cache:6379", "redis://:***@cache:6379"},
		{"a://u:first@h,b://u:second@h", "a://u:***@h,b://u:***@h"},
		{"http://web:8080/users/@ann", "http://web:8080/users/@ann"},
		{"http://[::1]:80/a@b ssh://git@host/a", "http://[::1]:80/a@b ssh://git@host/a"},
		{"://", "://"},
	};
	struct mask none = {.values.n = 0};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(rows); i++)
		JT_STR(hide(&none, rows[i][0]), rows[i][1]);
}

JT_CASE(values_are_found_in_their_encodings_and_names_of_the_deployment_stay)
{
	struct jaco_pair variables[] = {{"DB_PASSWORD", "it's \"mine\"/1"},
					{"ADMIN_PASS", "test"},
					{"POSTGRES_PASSWORD", "postgres"},
					{"KEY_FILE", "/run/secrets/key"},
					{"LOG_LEVEL", "verbose"},
					{"BROKER", "amqp://me:qu%40ntum@mq"},
					{"DB", "Host=h;Password=s3same"},
					{"URL", "jdbc:mysql://h/db?user=me&password=0pen"}};
	const char *command[] = {"redis-server", "--requirepass", "hunter22", "--port", "6379"};
	const char *set[] = {"sk_live_123", "true", "debug", "shop"};
	struct jaco_service service = {
		.name = "db",
		.image = "postgres:17",
		.environment = {variables, JACO_ARRAY_SIZE(variables)},
		.command = {.items = command, .n = JACO_ARRAY_SIZE(command)}};
	struct jaco_manifest manifest = {
		.deployment = "shop", .services = &service, .n_services = 1};
	static const char *const rows[][2] = {
		{"key xsk_live_123x is revoked", "key x***x is revoked"},
		{"it's \"mine\"/1; it's \\\"mine\\\"/1", "***; ***"},
		{"?p=it%27s%20%22mine%22%2F1&", "?p=***&"},
		{"Host=h;Password=s3same, or 0pen", "Host=h;Password=***, or ***"},
		{"test in the latest", "*** in the latest"},
		{"AUTH hunter22 on 6379; qu@ntum", "AUTH *** on 6379; ***"},
	};
	static const char plain[] = "shop: postgres: true, debug, verbose, /run/secrets/key";
	struct mask mask = {.values.n = 0};

	mask_add_manifest(&mask, &manifest, set, JACO_ARRAY_SIZE(set));
	for (size_t i = 0; i < JACO_ARRAY_SIZE(rows); i++)
		JT_STR(hide(&mask, rows[i][0]), rows[i][1]);
	JT_STR(hide(&mask, plain), plain);
	mask_fini(&mask);
}

JT_CASE(secret_is_found_line_by_line_and_inside_another)
{
	static const char settings[] =
		"{\n  \"api_token\": \"abcd1234\",\n  \"user\": \"ann\"\n}\n";
	struct mask mask = {.values.n = 0};

	mask_add_secret(&mask, settings, sizeof(settings) - 1);
	mask_add_secret(&mask, "1234wxyz\n", 9);
	JT_STR(hide(&mask, "{ann: abcd1234wxyz}"), "{ann: ***}");
	mask_fini(&mask);
}

JT_MAIN(JT_RUN(password_of_any_url_is_masked),
	JT_RUN(values_are_found_in_their_encodings_and_names_of_the_deployment_stay),
	JT_RUN(secret_is_found_line_by_line_and_inside_another))
