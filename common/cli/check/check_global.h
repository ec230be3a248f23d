/* Checks global.yml, its team files and user files, and paging scenarios. Each function prints its
 * result, and returns false if the file fails the check. */
#pragma once

#include "common/cli/check/check_output.h"
#include "common/core/model/hub_sites.h"

bool check_global(const struct named_file *f, const struct check *check,
                  struct config_report *report);
/* Checks a team file or user file, and the files below it. */
bool check_team_file(const struct named_file *f, const struct check *check);
bool check_scenarios(const struct named_file *f, const struct check *check,
                     struct config_report *report);

/* Caches each global.yml, so that checking many files loads it only once. */
struct check_contexts *check_contexts_new(const struct file_list *files);
void check_contexts_free(struct check_contexts *all);

/* The receivers that a standby step can name. A list is NULL if its file is missing or has errors.
 */
struct step_receivers {
    const struct receivers *federation, *alertmanager;
};

/* The next three functions do nothing unless global.yml was given too. */

/* Reports each standby step of a federation file whose people are unknown or cannot be reached. */
void check_step_users(const struct yaml_node *root, struct step_receivers receivers,
                      const struct check *check, struct arena *a, struct error_list *warnings);
/* Reports each login of a web configuration file that is unknown at the global tier. */
void check_user_references(const struct named_file *f, const struct check *check,
                           struct error_list *warnings);
/* Reports the sites that a hub lists at `line` of its federation file, but may not report for. */
void check_hub_permission(struct str hub, const struct hub_sites *listed, int line,
                          const struct check *check, struct error_list *warnings);
