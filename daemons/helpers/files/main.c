/* SPDX-License-Identifier: Apache-2.0
 *
 * jaco-files - works on the files that restic has restored, inside restic's container.
 *
 *   jaco-files put|replace FROM TO PATH   see put.h
 *   jaco-files sqlite DIRECTORY           see sqlite.h
 *   jaco-files join DIRECTORY NAME        see sqlite.h
 *   jaco-files schema                     see schema.h; only this one runs on the node
 *
 * It is linked statically, since that container has another C library. */
#include <errno.h>
#include <stdio.h>

#include "daemons/helpers/files/put.h"
#include "daemons/helpers/files/schema.h"
#include "daemons/helpers/files/sqlite.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/service.h"

int main(int argc, char **argv)
{
	struct jaco_err err = JACO_ERR_INIT;

	if (argc == 5 && (jaco_str_eq(argv[1], "put") || jaco_str_eq(argv[1], "replace")))
		(void)put_run(argv[2], argv[3], argv[4], jaco_str_eq(argv[1], "replace"), &err);
	else if (argc == 3 && jaco_str_eq(argv[1], "sqlite"))
		(void)sqlite_run(argv[2], &err);
	else if (argc == 4 && jaco_str_eq(argv[1], "join"))
		(void)sqlite_join(argv[2], argv[3], &err);
	else if (argc == 2 && jaco_str_eq(argv[1], "schema"))
		(void)schema_run(&err);
	else
		jaco_err_set(&err, JACO_VALIDATION_FAILED,
			     "usage: jaco-files put|replace FROM TO PATH | sqlite DIRECTORY | "
			     "join DIRECTORY NAME | schema");
	if (err.code == JACO_OK)
		return 0;
	jaco_str_make_utf8(err.text); /* it may name any file */
	fprintf(stderr, "%s\n", err.text);
	return err.sys_errno == ENOSPC || err.sys_errno == EDQUOT ? JACO_BACKUP_NO_ROOM : 1;
}
