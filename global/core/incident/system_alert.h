/* The alert behind a system incident, which is an incident about tocsin itself. */
#pragma once

#include "common/core/model/labels.h"

#define NOBODY_ALERTNAME "TocsinNobodyOnCall"

struct global_config;
struct team;

/* What a system incident stands for: one about the hierarchy itself, such as a site's silence. With
 * a label `node` it is that node's own affair: no other knows of it, and that one pages. */
struct system_alert {
    struct arena *arena; /* labels and summary lie in it */
    struct labels labels;
    struct str summary;
    bool over;
};

struct system_alert *system_alert_new(struct labels labels, struct str summary); /* copies */
void system_alert_free(struct system_alert *s);
bool system_alert_local(const struct system_alert *s); /* this node's own affair */
/* Whose it is: the team that it speaks of, else whoever owns these labels. */
const struct team *system_alert_team(const struct global_config *c, struct labels labels);
