/* Chooses the words with which a message describes an incident's alerts, so that it names each
 * subject (alert_subject.h) without repeating itself. The default templates arrange them. */
#pragma once

#include "common/core/model/notice.h"

#define WORDING_ALERTS 5 /* A message only counts further alerts. */

struct alert_wording {
    struct str text; /* Usually the summary. The label values if the alert has no prose. */
    /* The text with the rest of the subject. If the page has a shared text, only what distinguishes
     * the alert. */
    struct str entry;
};

struct page_wording {
    struct str detail;  /* What the title shows in parentheses. */
    struct str subject; /* The subject of the listed alerts. */
    struct str rest;    /* The same without the values in the title. */
    /* The text of all alerts with the values that they share, or "" if they need separate lines. */
    struct str shared_text;
    struct str description; /* Of the first alert, or "" if its text already shows it. */
    struct alert_wording alerts[WORDING_ALERTS]; /* A page about new alerts lists only those. */
    size_t alerts_n;
};

/* The notice must be a page or a follow-up, and not a digest. */
struct page_wording page_wording_of(struct arena *a, const struct notice *n);

/* Sets page->listing from the first `n` of the incident's `total` alerts. The title, the detail and
 * the number of new alerts must be set. */
void page_set_listing(struct arena *a, struct notice_page *page, const struct notice_alert *alerts,
                      size_t n, size_t total);
