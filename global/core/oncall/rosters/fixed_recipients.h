/* Finds fixed standby recipients whose address may be outdated. An edited contact reaches the
 * rosters, but not the receivers in an edge's files. */
#pragma once

struct findings;
struct global_config;
struct json_view;

/* Checks one element of `standby_users` in a probe from the site. */
void fixed_recipient_check(const struct global_config *c, const char *site,
                           const struct json_view *recipient, struct findings *f);
