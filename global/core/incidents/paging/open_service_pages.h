/* Tracks pages that are open at a service that runs its own escalation, such as PagerDuty.
 *
 * A new page restarts the service's escalation. To avoid that, a plain repeat within the
 * integration's retrigger_after reuses the key of the open page, and the service treats it as a
 * duplicate. A page with a new reason gets a new key, and followups.c then closes the previous
 * page.
 *
 * The address of a page (pinned_destination.h) may be a secret, and mirrors pass through the edges
 * in clear text. The address is therefore encrypted with the cluster secret. A node without that
 * secret has no peers, and leaves the address out of its mirrors. */
#pragma once

#include "common/base/str.h"

struct arena;
struct global;
struct incident;
struct notice_page;
struct page;
struct receiver_integration;
struct sent_page;

/* Sets `key`, `address` and `repeats_open` in *ret if the page only repeats a page that is still
 * open at the service. */
void service_page_continue(const struct global *g, const struct page *page, struct notice_page *ret,
                           struct arena *a);
/* Records in `p` that the service has opened a new page, or may have opened one. */
void service_page_begin(const struct global *g, const struct page *page, struct sent_page *p);
/* Returns the messages that follow-ups must still update once `to` has posted another one
 * (earlier_messages.h). `p` may be NULL. */
struct str service_page_earlier_messages(const struct global *g, const struct sent_page *p,
                                         const struct receiver_integration *to, struct arena *a);
/* Stores the result of service_page_earlier_messages, and forgets the handle. */
void service_page_set_earlier_messages(const struct global *g, struct sent_page *p,
                                       const struct receiver_integration *to, struct str list);
/* Returns the number of messages that a follow-up updates through `to`. */
unsigned service_page_updates(const struct global *g, const struct sent_page *p,
                              const struct receiver_integration *to, struct arena *a);
/* Records that the service has resumed its own escalation of `p`. Pass 1 for `runs_ahead` if this
 * ended the acknowledgement, so that the run that follows does not restart the service's
 * escalation. */
void service_page_resume(const struct global *g, const struct incident *i, struct sent_page *p,
                         unsigned runs_ahead);
/* Returns the stored address of the page, or "" if there is none or it was encrypted with a
 * different cluster secret. */
struct str service_page_address(const struct global *g, const struct sent_page *p, struct arena *a);

/* The handle of the latest message (integration_call.handle) is stored and encrypted together with
 * the address. Setting an empty handle has no effect. */
struct str service_page_handle(const struct global *g, const struct sent_page *p, struct arena *a);
void service_page_set_handle(const struct global *g, struct sent_page *p, struct str handle,
                             struct arena *a);
