/* SPDX-License-Identifier: Apache-2.0
 *
 * words.h - what the words of a story mean: numbers, names, options of nodes and services.  One
 * that means nothing ends the program. */
#pragma once

#include <stdint.h>

#include "daemons/schedd/world/world.h"

[[noreturn]] void words_die(const char *what, const char *text);
uint64_t words_number(const char *text);
int64_t words_duration(const char *text); /* "10s" in ms */

/* "shop/web"; both live as long as the story. */
void words_name(const char *text, const char **out_deployment, const char **out_name);

/* The rest of the line, one option after another. */
void words_node(struct world_node *node, char **save);
void words_service(struct world_service *service, char **save);
struct world_requests words_requests(char **save);
