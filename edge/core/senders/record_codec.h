/* Encodes records for the database and for peers (docs/formats/sender-records.md). */
#pragma once

#include "edge/core/senders/record.h"

enum record_form { RECORD_FOR_PEER, RECORD_FOR_STORE };

/* A record with its identity. A decoded one is in the arena, so do not clear or change it. */
struct named_record {
    struct str sender, id;
    struct sender_record record;
};

void record_encode(struct buf *b, const struct named_record *r, enum record_form form,
                   struct now now);
MUST_CHECK int record_decode(struct str bytes, enum record_form form, struct now now,
                             struct arena *a, struct named_record *ret, struct err *err);

struct str record_content_encode(const struct alert_strings *alert, struct arena *a);
/* Returns the alert of an open trigger, allocated in the arena. */
struct alert_strings record_content(const struct record_trigger *t, struct arena *a);
