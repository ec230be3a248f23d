/* Records each standby page, with its alerts, when it is sent (rule R12). The record is stored in
 * the incident's row while the page awaits its result. It then moves to the page log (messages.h),
 * and to the tracked pages (followups.h) if the page may have arrived. */
#pragma once

#include "edge/core/standby/followups_internal.h"

struct page_record {
    struct standby_sent_page entry;
    struct tracked_page_row row;
    int64_t sent_mono_ms;
    bool is_restored; /* An earlier process sent the page, so its result is lost. */
    TAILQ_ENTRY(page_record) link;
};

/* Records the try that `m` has just begun. The incident owns the record. */
struct page_record *standby_page_record_add(struct edge *e, struct standby_incident *i,
                                            const struct standby_recipient *to,
                                            const struct outbox_message *m, uint64_t step,
                                            struct now now);
/* Logs and tracks a page that was accepted or may have arrived, and frees its record. */
void standby_page_record_finish(struct standby *s, struct standby_incident *i,
                                struct page_record *r, const struct outbox_message *m,
                                bool is_accepted, struct out *out);
/* `r` may be NULL. */
void standby_page_record_free(struct standby_incident *i, struct page_record *r);

void standby_page_records_write(struct json_writer *w, const struct standby_incident *i);
void standby_page_records_restore(struct standby_incident *i, const struct json_view *row,
                                  struct now now);
/* Logs and tracks the restored pages as unconfirmed. */
void standby_page_records_recover(struct standby *s, struct standby_incident *i, struct out *out);
void standby_page_records_clear(struct standby_incident *i);
