/* Acknowledges an incident for a user of this node or of an external service. */
#pragma once

#include "common/base/str.h"

struct global;
struct incident;
struct out;

/* One that was given elsewhere, and has its id from there. */
struct foreign_ack {
    struct str id, user, comment;
    int64_t at_wall_ms;
    bool late; /* it covers what people had been paged for, not what is known by now */
};

void incident_take_ack(struct global *g, struct incident *i, struct str user, struct str comment,
                       struct out *out);
void incident_take_foreign_ack(struct global *g, struct incident *i, const struct foreign_ack *f,
                               struct out *out);
