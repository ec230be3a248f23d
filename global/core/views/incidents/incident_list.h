/* Selects, counts, folds and sorts the incidents for GET /api/v1/incidents. */
#pragma once

#include "common/core/api/incident_query.h"

struct global;
struct incident;

struct listed_incident {
    const struct incident *incident;
    uint64_t folded;   /* Number of incidents that are folded under this one. */
    uint64_t attached; /* Those among them that are attached to it. The others are inhibited. */
    enum incident_group group;

    /* Private to incident_list.c. */
    const struct incident *source; /* The incident that this one is folded under, or NULL. */
    bool low_urgency;
    unsigned severity;
    size_t position;
};

struct incident_listing {
    struct listed_incident *v; /* Ignores the query's offset and limit. */
    size_t n;
    uint64_t matching;             /* Includes the folded incidents. */
    uint64_t attached;             /* Number of incidents that are folded under their cause. */
    struct incident_counts counts; /* Ignores the query's state. */
};

/* `user` is the person whom the filter `mine` refers to. The list is allocated in the arena. */
struct incident_listing incident_list_build(const struct global *g, const struct incident_query *q,
                                            struct str user, struct arena *a);
/* Writes the fields `summary` and `responder_names`, which only lists have, to an open object. */
void incident_list_put_fields(struct json_writer *w, const struct incident *i);
