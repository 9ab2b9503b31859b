/* SPDX-License-Identifier: Apache-2.0
 *
 * jaco-files - works on restored files and binary logs, inside the containers of other images.
 *
 *   jaco-files put|replace FROM TO PATH   see put.h
 *   jaco-files sqlite DIRECTORY           see sqlite.h
 *   jaco-files join DIRECTORY NAME        see sqlite.h
 *   jaco-files binlog-end FILE            see relay.h
 *   jaco-files relay PREFIX FROM TO AT UNTIL   the same
 *   jaco-files receive DIRECTORY STANDBY  see receiver.h
 *   jaco-files seal DIRECTORY PROGRAM...  the same
 *   jaco-files tail STANDBY FILE          see tail_make_relay()
 *   jaco-files schema                     see schema.h; only this one runs on the node
 *
 * It is linked statically, since those containers have other C libraries. */
#include <errno.h>
#include <stdio.h>

#include "daemons/helpers/files/put.h"
#include "daemons/helpers/files/receiver.h"
#include "daemons/helpers/files/relay.h"
#include "daemons/helpers/files/schema.h"
#include "daemons/helpers/files/sqlite.h"
#include "daemons/helpers/files/tail.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/service.h"

static bool main_read_relay(char **words, struct relay_spec *out)
{
	uint64_t numbers[4];

	for (size_t i = 0; i < JACO_ARRAY_SIZE(numbers); i++)
		if (!jaco_str_to_u64(words[i + 1], INT64_MAX / 2, &numbers[i]))
			return false;
	*out = (struct relay_spec){words[0], numbers[0], numbers[1], (int64_t)numbers[2],
				   (int64_t)numbers[3]};
	return true;
}

int main(int argc, char **argv)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct relay_spec relay;

	if (argc == 5 && (jaco_str_eq(argv[1], "put") || jaco_str_eq(argv[1], "replace")))
		(void)put_run(argv[2], argv[3], argv[4], jaco_str_eq(argv[1], "replace"), &err);
	else if (argc == 3 && jaco_str_eq(argv[1], "sqlite"))
		(void)sqlite_run(argv[2], &err);
	else if (argc == 4 && jaco_str_eq(argv[1], "join"))
		(void)sqlite_join(argv[2], argv[3], &err);
	else if (argc == 3 && jaco_str_eq(argv[1], "binlog-end"))
		(void)relay_print_end(argv[2], &err);
	else if (argc == 7 && jaco_str_eq(argv[1], "relay") && main_read_relay(argv + 2, &relay))
		(void)relay_print(&relay, &err);
	else if (argc == 4 && jaco_str_eq(argv[1], "receive"))
		(void)receiver_run(argv[2], argv[3], &err);
	else if (argc >= 4 && jaco_str_eq(argv[1], "seal"))
		(void)receiver_seal(argv[2], argv + 3, &err);
	else if (argc == 4 && jaco_str_eq(argv[1], "tail"))
		(void)tail_make_relay(argv[2], argv[3], &err);
	else if (argc == 2 && jaco_str_eq(argv[1], "schema"))
		(void)schema_run(&err);
	else
		jaco_err_set(&err, JACO_VALIDATION_FAILED,
			     "usage: jaco-files put|replace FROM TO PATH | sqlite DIRECTORY | "
			     "join DIRECTORY NAME | binlog-end FILE | "
			     "relay PREFIX FROM TO AT UNTIL | receive DIRECTORY STANDBY | "
			     "seal DIRECTORY PROGRAM... | tail STANDBY FILE | schema");
	if (err.code == JACO_OK)
		return 0;
	jaco_str_make_utf8(err.text); /* it may name any file */
	fprintf(stderr, "%s\n", err.text);
	return err.sys_errno == ENOSPC || err.sys_errno == EDQUOT ? JACO_BACKUP_NO_ROOM : 1;
}
