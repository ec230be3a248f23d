/* Phones that replied STOP. Twilio sends them no text message, not even a page, until they reply
 * START. Each one is a TocsinContactUnreachable incident and a warning in the on-call list.
 *
 * Twilio tells only one node, so the table is stored and replicated in the phone mirror
 * (phone_news.h). Mirrors must not carry contact details. An entry therefore has the name of the
 * user or receiver and a short checksum of the number, which makes it lapse when the number
 * changes. */
#pragma once

#include "common/base/json/json.h"

#define OPT_OUTS_MAX 128 /* a phone that has replied START makes room for a new entry */

struct global;
struct json_object;
struct opt_outs;
struct out;
struct page;

struct opt_out {
    char name[101];
    unsigned checksum;
    int64_t version; /* the higher one wins; based on the wall clock, and never decreasing */
    bool stopped;
};

struct opt_outs *opt_outs_new(void);
void opt_outs_free(struct global *g);

/* Records the state for every user and receiver whose text messages go to this number. */
void opt_outs_set(struct global *g, struct str number, bool stopped, struct out *out);
/* A delivered text message ends an opt-out, in case the START was not reported. */
void opt_outs_on_delivery(struct global *g, struct str number, struct out *out);
/* Call it when a provider rejects a page, because the STOP itself may never have been reported. */
void opt_outs_on_rejection(struct global *g, const struct page *p, struct out *out);
bool opt_out_applies(const struct global *g, struct str name, struct str number);
/* Once per step: opens and resolves the incidents. */
void opt_outs_step(struct global *g, struct out *out);

void opt_outs_write(struct json_writer *w, const struct global *g);
bool opt_outs_merge(struct global *g, struct json_object *list); /* true on any change */
