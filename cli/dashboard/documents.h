/* SPDX-License-Identifier: Apache-2.0
 *
 * documents.h - serves the files of a revision as they were applied. */
#pragma once

#include "cli/command/cli.h"
#include "libjaco/daemon/httpd.h"

/* Reply to @http, whose query is "DEPLOYMENT/REVISION", with the record as JSON, or 404. */
void documents_send(struct cli *cli, struct jaco_httpd_call *http, const char *fields);

/* Answer a POST of {text, addition} with the result of amend_document(), or 400 and the reason. */
void documents_amend(struct jaco_httpd_call *http, const char *fields);
