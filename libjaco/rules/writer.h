/* SPDX-License-Identifier: Apache-2.0
 *
 * writer.h - decides whether a container writes to a volume or a host directory.  Pure. */
#pragma once

#include "libjaco/model/manifest/service.h"

enum jaco_writer {
	JACO_WRITER_NO,
	JACO_WRITER_READS, /* it would keep the old directory if that were exchanged */
	JACO_WRITER_MAYBE, /* its service is unknown: wait for it, but do not stop it */
	JACO_WRITER_YES,
};

/* @data: the engine's name of a volume, or an absolute path.  @service: that of the container; NULL
 * if unknown.  @is_own: the container and the data belong to the same deployment. */
enum jaco_writer jaco_writer_decide(const struct jaco_service *service, bool is_own,
				    const char *data);
