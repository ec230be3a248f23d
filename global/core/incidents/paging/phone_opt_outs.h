/* Tracks the phones that have replied STOP. Twilio sends them no text messages, including pages,
 * until they reply START. Each such phone opens a TocsinContactUnreachable incident and causes a
 * warning in the on-call list.
 *
 * Twilio notifies only one node, so this module's table is stored and replicated in the phone
 * mirror (phone_events_mirror.h). Mirrors must not contain contact details. An entry therefore
 * holds the name of the user or receiver and a short checksum of the number, and it stops applying
 * when the number changes. */
#pragma once

#include "common/base/json/json.h"

/* When the table is full, a new entry can replace one whose opt-out has ended. */
#define OPT_OUTS_MAX 128

struct global;
struct json_view;
struct opt_outs;
struct out;
struct page;

struct opt_out {
    char name[101];
    unsigned checksum;
    /* The higher version wins in a merge. It is based on the wall clock, but never decreases. */
    int64_t version;
    bool stopped;
};

struct opt_outs *opt_outs_new(void);

/* Starts or ends the opt-out of every user and receiver whose text messages go to this number. */
void opt_outs_set(struct global *g, struct str number, bool stopped, struct out *out);
/* Ends the number's opt-out after a text message was delivered to it, in case the START reply was
 * never reported. */
void opt_outs_on_delivery(struct global *g, struct str number, struct out *out);
/* Records an opt-out if Twilio rejected the page because of one. Call it for every rejected page,
 * because the STOP reply itself may never have been reported. */
void opt_outs_on_rejection(struct global *g, const struct page *p, struct out *out);
bool opt_out_applies(const struct global *g, struct str name, struct str number);
/* Opens and resolves the TocsinContactUnreachable incidents. Call it once per engine step. */
void opt_outs_step(struct global *g, struct out *out);

void opt_outs_write(struct json_writer *w, const struct global *g);
/* Merges the opt-outs from a phone mirror. Returns true if anything changed. */
bool opt_outs_merge(struct global *g, const struct json_view *list);
