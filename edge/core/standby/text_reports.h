/* Tracks the delivery of the current step's texts through SMS gateways. The list is part of the
 * incident's record, because a gateway may report to any edge. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

struct edge;
struct incident_facts;
struct json_view;
struct json_writer;
struct out;
struct receiver_integration;

struct standby_texts {
    struct standby_text {
        uint64_t destination; /* From standby_text_destination. */
        int64_t sent_wall_ms; /* The time of the text's Message fact. */
        int64_t tried_wall_ms;
        bool delivered, undelivered;
    } * v;
    size_t n, cap;
};

uint64_t standby_text_destination(struct str target, const struct receiver_integration *to);
/* Records a try. Returns whether the list has changed. */
bool standby_texts_add(struct standby_texts *l, const struct standby_text *text);
/* Records a report. Returns false if it is already known, or is not for the current step. */
bool standby_texts_report(struct standby_texts *l, const struct standby_text *report);
/* Records a page as failed if all its texts are undelivered or overdue. Returns when the next
 * report is due. Only the step's sender measures that wait, because its peers' clocks may differ.
 */
int64_t standby_texts_review(const struct edge *e, const struct standby_texts *l,
                             struct incident_facts *facts, bool is_own_step, struct now now,
                             struct out *out);

void standby_texts_write(struct json_writer *w, const struct standby_texts *l);
bool standby_texts_merge(struct standby_texts *l, const struct json_view *record);
