/* The global tier sets an alert's `site` label to the site that reports it, or to the site that a
 * hub has named. As in Prometheus, a different value is kept as `exported_site`, with a further
 * prefix for each name that is in use. */
#pragma once

#include "common/core/model/labels.h"

#define SITE_LABEL "site"
#define EXPORTED_PREFIX "exported_"
#define EXPORTED_SITE_LABEL EXPORTED_PREFIX SITE_LABEL

/* Returns whether the name is `site` with one or more prefixes. */
bool label_is_exported_site(struct str name);
/* Returns whether the alert's own `site` label names another site. */
bool labels_name_other_site(struct labels l, struct str site);
/* Returns the labels that the global tier has for an alert from `site`. It is idempotent. */
struct labels labels_at_site(struct arena *a, struct labels l, struct str site);
/* Removes every label that labels_at_site can set, so that both tiers' labels are equal. */
struct labels labels_without_sites(struct arena *a, struct labels l);
/* Returns the fingerprint of the result of labels_at_site, without the label that it has added.
 * `sent_fp` is the fingerprint of the original labels. */
uint64_t labels_fingerprint_at_site(struct labels l, uint64_t sent_fp);
