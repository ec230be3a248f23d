/* Opens an incident for each team whose roles, policy or schedules name an undefined user. */
#pragma once

struct global;
struct global_config;
struct out;

/* `old` is the previous configuration, or NULL at startup. */
void missing_users_on_config(struct global *g, const struct global_config *old, struct out *out);
