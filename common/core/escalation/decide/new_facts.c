/* Builds the list of facts that a rule returns. */
#include "common/core/escalation/decide/rules.h"

#include "common/base/vec.h"

void new_facts_clear(struct new_facts *l)
{
    arena_free(l->strings);
    VEC_CLEAR(l);
}

bool new_facts_have(const struct new_facts *l, enum fact_kind kind)
{
    VEC_EACH (l, const struct new_fact, fact) {
        if (fact->kind == kind)
            return true;
    }
    return false;
}

struct arena *new_facts_arena(struct new_facts *l)
{
    if (l->strings == NULL)
        l->strings = arena_new(512);
    return l->strings;
}

struct new_fact *add_fact(struct new_facts *l, enum fact_kind kind)
{
    struct new_fact *ret = VEC_PUSH(l);

    *ret = (struct new_fact){.kind = kind};
    return ret;
}

void add_indexed(struct new_facts *l, enum fact_kind kind, size_t index)
{
    add_fact(l, kind)->index = index;
}

static struct page_fact *add_page_fact(struct new_facts *l, enum fact_kind kind, struct str target,
                                       struct reason reason)
{
    struct page_fact *ret = &add_fact(l, kind)->page;

    *ret = (struct page_fact){.target = arena_str(new_facts_arena(l), target), .reason = reason};
    return ret;
}

struct page_fact *add_page(struct new_facts *l, struct str target, struct reason reason)
{
    return add_page_fact(l, FACT_PAGE, target, reason);
}

struct page_fact *add_contact(struct new_facts *l, const struct contact *c,
                              const struct reason *reason)
{
    struct page_fact *ret = add_page(l, c->target, reason_of_reminder(reason, c->reminder));

    ret->after_ms = c->after_ms;
    return ret;
}

struct page_fact *change_page(struct new_facts *l, enum fact_kind kind,
                              const struct step_page *page)
{
    return add_page_fact(l, kind, str_from(page->target), page->reason);
}
