/* Compares the team files and user files of all global nodes, for "tocsinctl config files". */
#pragma once

#include "common/cli/lib/am_client.h"

/* The exit statuses of the command, in addition to 0. */
enum { FILES_REJECTED = 1, FILES_INCONSISTENT = 2 };

/* Queries the node that `am` is connected to and the other global nodes. Prints the result, or with
 * -o json appends it to `json_list`. Does nothing if the node is an edge or has no team files.
 * Returns an exit status. */
int team_files_report(const struct am *am, struct json_object *json_list);
