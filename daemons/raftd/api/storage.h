/* SPDX-License-Identifier: Apache-2.0
 *
 * storage.h - checks how backup storage is configured. */
#pragma once

#include "daemons/raftd/request/api.h"

/* Has the cluster a storage for backups? */
bool storage_exists(struct raftd *raftd);

/* Do backup jobs send the password of the storage over plain HTTP? */
bool storage_exposes_password(struct raftd *raftd);
