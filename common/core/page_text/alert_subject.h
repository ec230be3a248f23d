/* Says what an alert is about, such as a host or a pod. This is its subject.
 *
 * The subject consists of the host and the labels that the summary or description mentions. If they
 * mention fewer than two other labels, it has all labels that do not describe the scrape
 * (label_kinds.h). Among the alerts of an incident, it also has enough values to tell them apart.
 *
 * The functions read only the labels and annotations of an alert, and a bounded part of them. Their
 * results are single lines that omit the values in `shown`, a text that the reader already sees. */
#pragma once

#include "common/base/buf.h"
#include "common/core/model/notice.h"

#define ALERT_SUBJECT_COMPARED_MAX \
    30                          /* Alerts that are compared to find the labels that differ. \
                                 */
#define ALERT_SUBJECTS_LISTED 4 /* The subject of an incident only counts further alerts. */

struct alert_subject;

enum subject_part {
    SUBJECT_SHARED = 1, /* The values that all peers have too. */
    SUBJECT_OWN = 2,    /* The values that differ. */
    SUBJECT_WHOLE = SUBJECT_SHARED | SUBJECT_OWN
};

/* `peers` are the alerts of the incident, and may include `alert`. The result borrows from it. */
const struct alert_subject *alert_subject_find(struct arena *a, const struct notice_alert *alert,
                                               const struct notice_alert *peers, size_t peers_n);
/* Returns at most eight values, and prefers those that differ. */
struct str alert_subject_text(struct arena *a, const struct alert_subject *s,
                              enum subject_part part, struct str shown);
/* Like alert_subject_text, but says what each value is, as in "namespace shop, pod web-1". */
struct str alert_subject_labeled(struct arena *a, const struct alert_subject *s,
                                 enum subject_part part, struct str shown);
/* Returns the subject of `total` alerts, such as "shop: web-1, web-2 and 7 more", from the subjects
 * of the first `n`. `prefix` is put before the shared values, and may be "". */
struct str alert_subject_list(struct arena *a, const struct alert_subject *const *v, size_t n,
                              size_t total, struct str prefix, struct str shown);
/* Returns what a title shows for an incident's detail, which lists the values of its grouping
 * labels. The shared values replace an exporter's name, or a list that is too long to read. */
struct str alert_subject_detail(struct arena *a, const struct alert_subject *s, struct str detail);

/* Appends an annotation without the list that {{ $labels }} prints, which mentions no label. */
void alert_prose_add(struct buf *b, struct str text);

/* These shortcuts find the subjects and call the functions above. */
struct str alert_subject(struct arena *a, const struct notice_alert *alert,
                         const struct notice_alert *peers, size_t peers_n, struct str shown);
struct str alerts_subject(struct arena *a, const struct notice_alert *alerts, size_t n,
                          size_t total, struct str shown);
struct str alerts_detail(struct arena *a, const struct notice_alert *alerts, size_t n,
                         struct str detail);
