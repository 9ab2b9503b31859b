/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/outside/written.h"

#include <string.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "tests/lib/test.h"

JT_CASE(scratch_files_of_real_programs_are_no_data)
{
	static const char *const paths[] = {"/tmp/sess_1f",
					    "/run/nginx.pid",
					    "/etc/nginx/conf.d/default.conf",
					    "/var/cache/nginx/client_temp/1",
					    "/var/log/apache2/error.log",
					    "/var/lib/php/sessions/sess_1f",
					    "/app/shop/__pycache__/views.cpython-311.pyc",
					    "/app/shop/views.pyc",
					    "/app/debug.log.1",
					    "/app/tmp/pids/server.pid",
					    "/root/.cache/pip/http/1",
					    "/root/.psql_history",
					    "/var/www/html/wp-content/Cache/index.html",
					    "/var/www/storage/framework/views/1f.php",
					    "relative"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(paths); i++)
		JT_STR(written_is_data(paths[i]) ? paths[i] : "", "");
}

JT_CASE(similar_names_are_data)
{
	static const char *const paths[] = {"/uploads/1",          "/etcd/member",
					    "/app/media/logo.png", "/library/blog/catalog",
					    "/app/templates/a",    "/usr/share/nginx/html/up/a.jpg",
					    "/app/db.sqlite3-wal", "/files/geocache-map.pdf"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(paths); i++)
		JT_STR(written_is_data(paths[i]) ? paths[i] : "", paths[i]);
}

JT_CASE(files_of_an_entrypoint_are_not_late)
{
	struct written_starts starts = {
		.ready_ms = 10500, .started_ms = 50200, .settled_ms = 55000};

	JT_EQ(written_is_late(&starts, 10000), false);
	JT_EQ(written_is_late(&starts, 11000), true);
	JT_EQ(written_is_late(&starts, 50000), false);
	JT_EQ(written_is_late(&starts, 56000), true);
	JT_EQ(written_is_late(&(struct written_starts){.ready_ms = 0}, 0), true);
}

/* @changes has lines as `docker diff` prints them. */
static void check_directories(const char *changes, const char *expected)
{
	const char *mounts[] = {"/data"};
	struct written written = {.n = 0};
	char text[512] = "", path[256];

	for (; *changes; changes += strcspn(changes, "\n") + 1) {
		(void)jaco_str_format(path, sizeof(path), "%.*s", (int)strcspn(changes + 2, "\n"),
				      changes + 2);
		written_add(&written, path, *changes == 'A');
	}
	written_select(&written, &(struct jaco_strings){mounts, 1});
	for (size_t i = 0; i < written.n_directories; i++)
		(void)jaco_str_format(text + strlen(text), sizeof(text) - strlen(text), "%s%s=%zu ",
				      written_suits_volume(written.directories[i].path) ? "" : "!",
				      written.directories[i].path, written.directories[i].n_files);
	JT_STR(text, expected);
	written_fini(&written);
}

JT_CASE(directory_is_the_one_that_needs_a_volume)
{
	check_directories("A /data\nC /tmp\nA /tmp/a\n", "");
	check_directories("A /up\nA /up/a\nA /up/b\nA /up/b/c\n", "/up=2 ");
	check_directories("C /app\nC /app/media\nA /app/media/ann\nA /app/media/ann/a\n",
			  "/app/media=1 ");
	check_directories("C /srv\nC /srv/photos\nA /srv/photos/2027\nA /srv/photos/2027/a\n"
			  "A /srv/photos/ab\nA /srv/photos/ab/b\nA /srv/mail\nA /srv/mail/c\n",
			  "/srv/photos=2 /srv/mail=1 ");
}

JT_CASE(no_volume_is_advised_over_programs_or_with_a_strange_name)
{
	check_directories("C /app\nA /app/db.sqlite3\nA /note\n", "!/=1 !/app=1 ");
	check_directories("A /`rm`\nA /`rm`/a\n", "!/=1 ");
}

JT_MAIN(JT_RUN(scratch_files_of_real_programs_are_no_data), JT_RUN(similar_names_are_data),
	JT_RUN(files_of_an_entrypoint_are_not_late),
	JT_RUN(directory_is_the_one_that_needs_a_volume),
	JT_RUN(no_volume_is_advised_over_programs_or_with_a_strange_name))
