/* Builds the content of pages and follow-ups from the state that the incident and its alerts have
 * when the message is sent. */
#pragma once

#include "common/core/notify/digest.h"

struct ack;
struct global;
struct incident;
struct page;
struct person;
struct sent_page;

/* Returns the content of a page. The result is allocated in the arena, except for the data that it
 * borrows from the configuration. */
const struct notice *page_notice(const struct global *g, const struct page *p, struct arena *a);
const struct notice *followup_notice(const struct global *g, const struct incident *i,
                                     const struct sent_page *to, enum notice_event event,
                                     const char *cause, bool to_current_key, struct arena *a);

/* These functions describe one message of a digest, and build the digest from messages that all
 * have the same target. The digest borrows only from the configuration. */
struct digest_entry page_digest_entry(const struct global *g, const struct page *p,
                                      struct arena *a);
struct digest_entry followup_digest_entry(const struct global *g, const struct incident *i,
                                          const struct sent_page *to, enum notice_event event,
                                          const char *cause, struct arena *a);
const struct notice *digest_for_target(const struct global *g, struct digest_entry *v, size_t n,
                                       const struct incident *opener, struct arena *a);

/* Returns the name of the time zone in which messages to a person show times. This is the person's
 * own zone if they have one, and otherwise the configured default. `to` may be NULL. */
struct str display_zone_name(const struct global *g, const struct person *to);

struct display_zone {
    int offset_s;            /* Offset east of UTC. */
    struct str abbreviation; /* "" for UTC. */
};

struct display_zone display_zone_at(const struct global *g, const struct person *to,
                                    int64_t wall_ms);
/* Formats a time for a message to a person. `to` may be NULL. */
struct str display_time(const struct global *g, const struct person *to, int64_t wall_ms,
                        struct arena *a);
/* Formats the end of a snooze for a message to a person. `to` may be NULL. */
struct str snooze_end_text(const struct global *g, const struct ack *snooze,
                           const struct person *to, struct arena *a);
/* Returns the request that caused the page, whose user and comment the page shows, or NULL. */
const struct incident_action *page_request(const struct page *p);
