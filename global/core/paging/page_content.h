/* What a page says, and what those who were paged are told next: the incident and its alerts, as
 * they are when the message leaves. */
#pragma once

#include "common/core/model/notice.h"

struct global;
struct incident;
struct page;
struct paged;

/* All of it lies in the arena, but for the page's own texts. */
const struct notice *page_notice(const struct global *g, const struct page *p, struct arena *a);
const struct notice *paged_notice(const struct global *g, const struct incident *i,
                                  const struct paged *to, enum notice_event event,
                                  const char *cause, bool to_current_key, struct arena *a);
