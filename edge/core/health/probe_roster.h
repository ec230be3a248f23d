/* Finds the problems that would keep standby from paging the people in the roster. */
#pragma once

#include "common/base/now.h"

struct edge;
struct findings;

void probe_check_roster(const struct edge *e, const char *node, struct now now, struct findings *f);
