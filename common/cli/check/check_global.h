/* Checks global.yml, its team files and user files, and paging scenarios. Each function prints its
 * result, and returns false if the file fails the check. */
#pragma once

#include "common/cli/check/check_output.h"

bool check_global(const struct named_file *f, const struct check *check,
                  struct config_report *report);
/* Checks a team file or user file, and the files below it. */
bool check_team_file(const struct named_file *f, const struct check *check);
bool check_scenarios(const struct named_file *f, const struct check *check,
                     struct config_report *report);

/* Keeps the most recently loaded global.yml, so that checking many files loads it only once. */
struct check_contexts *check_contexts_new(void);
void check_contexts_free(struct check_contexts *all);

struct standby_config;
/* Warns about each user in the standby steps that global.yml lacks, if that file was given too. */
void check_standby_users(const struct named_file *f, const struct standby_config *standby,
                         const struct check *check, struct error_list *warnings);
