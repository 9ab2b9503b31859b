/* SPDX-License-Identifier: Apache-2.0
 *
 * appended.h - names the comment that begins deployd's additions to a stored compose document. */
#pragma once

#define VOLUME_APPENDED_MARK "# The rest is the cluster's: "
