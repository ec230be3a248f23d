/* Defines the labels that tocsin gives to a manual incident (lifecycle/manual_incidents.h), and
 * finds the team that such labels belong to. The functions depend only on their arguments. */
#pragma once

#include "common/core/model/labels.h"

/* The name does not start with "Tocsin", so that a silence for all of tocsin's own alarms does not
 * suppress manual incidents. */
#define MANUAL_ALERTNAME "ManualIncident"
#define MANUAL_CREATOR_LABEL "created_by"
/* A manual incident has exactly one of these labels, which names its recipient. */
#define MANUAL_TEAM_LABEL "to_team"
#define MANUAL_SCHEDULE_LABEL "to_schedule"
#define MANUAL_USER_LABEL "to_user"

struct global_config;
struct team;

struct manual_recipient {
    const char *kind; /* "team", "schedule" or "user". */
    struct str name;  /* Borrowed from the labels. */
};

bool labels_are_manual(struct labels l);
struct manual_recipient manual_recipient_of(struct labels l);
/* Like team_owner, except that a manual incident for a team belongs to that team while it
 * exists. */
const struct team *team_recipient_or_owner(const struct global_config *c, struct labels l);
