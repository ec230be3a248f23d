/* Pairs an alert in an edge's history with the same alert in a global node's history. */
#pragma once

#include "common/core/model/labels.h"

/* Returns whether the global tier can have made the labels `global` from the labels `sent`, which
 * an edge of `reporting_site` has received. */
bool alert_is_global_form(struct labels global, struct str reporting_site, struct labels sent);
