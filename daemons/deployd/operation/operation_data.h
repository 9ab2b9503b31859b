/* SPDX-License-Identifier: Apache-2.0
 *
 * operation_data.h - lists the volumes and directories of a new operation, each with the name of
 * the data that takes its place. */
#pragma once

#include "daemons/deployd/request/basis.h"
#include "daemons/deployd/request/decision.h"
#include "libjaco/api/api_facts.h"
#include "libjaco/model/manifest/manifest.h"

#define OPERATION_VOLUMES_MAX 64 /* of the record */

struct operation_draft {
	const struct api_facts *facts;
	struct jaco_call *call;
	const struct wire_operation_submit *req;
	const struct jaco_manifest *manifest;
	const struct wire_deployment *deployment;
	struct wire_operation *out;
	struct wire_strs *questions, *warnings;
};

/* Add the volume @name of the compose file.  If the operation replaces its files and it has a
 * device, that directory is added instead.  Errors: PATH_NOT_FOUND; CONFLICT - the device is no
 * directory; UNAVAILABLE - a member is too old for that; those of a directory. */
int operation_data_add_volume(const struct operation_draft *draft, const char *name,
			      struct jaco_err *err);

/* A volume or directory from the plan of a move. */
int operation_data_add_moved(const struct operation_draft *draft, struct wire_operation_volume one,
			     struct jaco_err *err);

/* Add a named volume or a host directory. */
int operation_data_add_mount(const struct operation_draft *draft, const struct jaco_mount *mount,
			     struct jaco_err *err);

/* Add the data that the request names: that of a service, a volume or a directory. */
int operation_data_add_part(const struct operation_draft *draft, struct jaco_err *err);

/* Add what takes the files of @backup, which is of @origin: this deployment or another. */
int operation_data_add_files(const struct operation_draft *draft,
			     const struct jaco_manifest *origin, const struct jaco_backup *backup,
			     struct jaco_err *err);

/* Add the data of the earlier operation @done, to be replaced with what that has kept. */
int operation_data_add_kept(const struct operation_draft *draft, const struct wire_operation *done,
			    struct jaco_err *err);
