/* The alerts that were firing when a person resolved an incident by force. The incident stays
 * resolved for them, even if a node that was restored from a backup reports them as new.
 *
 * Positions in the edges' streams (known.h) do not survive a restore, so these alerts are also
 * identified by their site, labels and startsAt. */
#pragma once

#include "common/base/json/json.h"
#include "common/base/json/json_view.h"

#define FORCED_ALERTS_MAX 500 /* per incident; further alerts page again after a restore */

struct incident;
struct member;

struct forced_alerts {
    uint64_t *v;
    size_t n, cap;
};

/* Adds the alerts that hold the incident open now. */
void forced_alerts_note(struct incident *i);
void forced_alerts_merge(struct forced_alerts *t, const struct forced_alerts *other);
/* Forgets the member's alert if it has really ended, so that it pages when it fires again. */
void forced_alerts_note_end(struct incident *i, const struct member *m);
/* Returns whether the member is the same firing that the incident was resolved for. */
bool forced_alerts_have(const struct incident *i, const struct member *m);

void forced_alerts_write(struct json_writer *w, const struct forced_alerts *t);
void forced_alerts_read(const struct json_view *o, struct forced_alerts *t);
