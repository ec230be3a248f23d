/* Builds the content of pages and follow-ups from the state that the incident and its alerts have
 * when the message is sent. */
#pragma once

#include "common/core/model/notice.h"

struct global;
struct incident;
struct page;
struct sent_page;

/* Returns the content of a page. The result is allocated in the arena, except for the data that it
 * borrows from `p` and from the configuration. */
const struct notice *page_notice(const struct global *g, const struct page *p, struct arena *a);
const struct notice *followup_notice(const struct global *g, const struct incident *i,
                                     const struct sent_page *to, enum notice_event event,
                                     const char *cause, bool to_current_key, struct arena *a);
