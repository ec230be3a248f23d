/* The functions that the files of this directory share. */
#pragma once

#include "common/base/arrays.h"
#include "common/core/escalation/facts/facts_json.h"
#include "common/core/escalation/facts/record.h"

/* facts.c */
/* Converts the wall times of the facts that have no monotonic time yet. */
void facts_start_timers(struct incident_facts *f, struct now now);
void facts_start_spacing(struct incident_facts *f, struct now now);

/* record.c */
/* Drops the step pages and shifts of the current step, except the pages of open requests and those
 * in `carried`, which is as in struct step_fact. */
void facts_leave_step(struct incident_facts *f, const bool *carried);

/* shared_incident.c */
void fact_set_text(char **to, const char *text);
bool ack_list_merge(struct ack_list *l, const struct ack *other);
bool reopenings_merge(struct incident_reopenings *r, struct incident_reopenings other);
/* `order` is positive if `other` has the later step, and 0 if both have the same step. */
unsigned shared_incident_merge_step(struct shared_incident *s, const struct shared_incident *other,
                                    int order);
void shared_incident_merge_owner(struct shared_incident *s, const struct shared_incident *other);
/* Merges everything except the step, the owner and the answers. */
unsigned shared_incident_merge_progress(struct shared_incident *s,
                                        const struct shared_incident *other);

/* step_pages.c */
/* Returns NULL if the list is full. */
struct step_page *step_pages_add(struct step_pages *l, struct str target,
                                 const struct reason *reason);
void step_pages_remove(struct step_pages *l, struct step_page *page);
/* Of an earlier step, it merges only the pages of requests. */
bool step_pages_merge(struct incident_facts *f, const struct step_pages *other, bool is_same_step);
bool notified_add(struct notified *t, struct str receiver, bool accepted);
/* Forgets a receiver whose page was canceled, unless it has accepted another page. */
void notified_withdraw(struct notified *t, struct str receiver);
void notified_clear(struct notified *t);
bool shifts_add(struct shift_facts *l, struct str schedule, struct str users, unsigned changes);
void shifts_clear(struct shift_facts *l);

/* deliveries.c. Reading and merging need the position and the step pages. */
void deliveries_write(struct json_writer *w, const struct incident_facts *f, bool with_records);
void deliveries_read(const struct json_view *o, struct incident_facts *f);
bool deliveries_merge(struct incident_facts *f, const struct incident_facts *other);
void deliveries_clear(struct deliveries *t);

/* sent_pages.c */
void sent_pages_write(struct json_writer *w, const struct sent_page_list *l, bool for_mirror);
void sent_pages_read(const struct json_view *list, struct sent_page_list *ret);
bool sent_pages_merge(struct sent_page_list *l, const struct sent_page_list *incoming);
void sent_pages_clear(struct sent_page_list *l);

