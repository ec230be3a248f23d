/* Pages that are open at a service that escalates by itself, such as PagerDuty.
 *
 * A new page there restarts the service's own escalation. So for the integration's retrigger_after,
 * a plain repeat uses the key of the open page, which the service treats as a duplicate. A page
 * with a new reason gets a new key, and paged.c then closes the previous one.
 *
 * The address of a page (page_address.h) may be a secret, and mirrors pass through the edges in
 * clear text. It is therefore encrypted with the cluster secret. A node without that secret has no
 * peers, and keeps the address out of its mirrors. */
#pragma once

#include "common/base/str.h"

struct arena;
struct global;
struct incident;
struct notice_page;
struct page;
struct paged;

/* Fills in `key`, `address` and `repeats_open` if the page is a plain repeat of an open one. */
void open_page_continue(const struct global *g, const struct page *page, struct notice_page *ret,
                        struct arena *a);
/* Records in `p` that the service has, or may have, a new page. */
void open_page_begin(const struct global *g, const struct page *page, struct paged *p);
/* Records that the service has started to escalate `p` again by itself. `laps_ahead` is 1 if this
 * ended the acknowledgement, so that the lap that follows does not restart the escalation. */
void open_page_resume(const struct global *g, const struct incident *i, struct paged *p,
                      unsigned laps_ahead);
/* Empty if none is kept, or if it was encrypted with another cluster secret. */
struct str open_page_address(const struct global *g, const struct paged *p, struct arena *a);
bool open_page_address_is_encrypted(const struct paged *p);
