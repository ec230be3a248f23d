/* Records in the log and the audit log what a reload has removed, because a truncated file can
 * still be valid. */
#pragma once

struct global_config;
struct out;

void reload_removals_record(const struct global_config *old, const struct global_config *c,
                            struct out *out);
