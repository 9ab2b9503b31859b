/* SPDX-License-Identifier: Apache-2.0
 *
 * storage.h - checks how backup storage is configured. */
#pragma once

#include "daemons/raftd/request/api.h"

/* Fail if @job is a backup or a backup drill and the cluster has no storage for backups. */
int storage_require(struct raftd *raftd, struct jaco_arena *arena,
		    const struct wire_deployment *deployment, const struct wire_service *job,
		    struct jaco_err *err);

/* Has the cluster a storage for backups? */
bool storage_exists(struct raftd *raftd);

/* Do backup jobs send the password of the storage over plain HTTP? */
bool storage_exposes_password(struct raftd *raftd);
