/* The functions of pages.c that page_sending.c also uses. */
#pragma once

#include "global/core/incidents/paging/pages.h"

struct step_page *step_page_of(const struct page *p);
/* Frees the page. Unless `out` is NULL, its request is canceled if it is in flight. */
void page_free(struct global *g, struct page *p, struct out *out);
void page_add_ledger_row(struct out *out, enum ledger_verdict verdict, const struct page *p,
                         const char *cause);
void page_drop(struct global *g, struct page *p, const char *cause, struct out *out);
uint64_t page_integration_bit(size_t integration);
bool pages_exist_for(const struct incident *i, const struct step_page *step_page);
bool page_is_too_urgent(const struct global *g, const struct incident *i, const char *target,
                        const struct receiver_integration *to);
struct outbox *page_outbox(const struct global *g);
