#include "common/core/integrations/pinned_destination.h"

/* An address is a sequence of NAME=VALUE pairs, each followed by this character. */
#define TERMINATOR '\x1f'

static bool find_value(struct str address, struct str prefix, struct str *ret)
{
    struct str part;

    while (str_split(&address, TERMINATOR, &part)) {
        if (str_starts(part, prefix)) {
            *ret = str_sub(part, prefix.n, part.n);
            return true;
        }
    }
    return false;
}

static struct str render_and_record(struct message *m, struct str prefix, struct str text)
{
    struct integration_call *c = m->call;
    struct str value = message_text(m, text), known;

    if (m->failed == 0 && !find_value(c->address, prefix, &known) &&
        str_find_char(value, TERMINATOR) == value.n &&
        c->address.n + prefix.n + value.n < PAGE_ADDRESS_MAX)
        c->address = arena_fmt(c->arena, STR_FMT STR_FMT STR_FMT "%c", STR_ARG(c->address),
                               STR_ARG(prefix), STR_ARG(value), TERMINATOR);
    return value;
}

struct str message_address(struct message *m, const char *name, struct str text)
{
    const struct notice_page *page = m->call->notice->page;
    struct str prefix, value;

    if (page == NULL || !str_contains(text, STR("{{")))
        return message_text(m, text);
    prefix = arena_fmt(m->call->arena, "%s=", name);
    if (page->event != NOTICE_PAGE && find_value(page->address, prefix, &value))
        return value;
    return render_and_record(m, prefix, text);
}

struct str message_service_key(struct message *m, const char *name, struct str text)
{
    const struct notice_page *page = m->call->notice->page;
    struct str prefix, value, former;

    if (page == NULL || !page->stores_keys || str_contains(text, STR("{{")))
        return message_address(m, name, text);
    prefix = arena_fmt(m->call->arena, "%s=", name);
    value = render_and_record(m, prefix, text);
    /* NOTICE_REOPENED opens an alert, as a page does, so it goes only to the current key. */
    if (page->event == NOTICE_PAGE || page->event == NOTICE_REOPENED || page->to_current_key ||
        !find_value(page->address, prefix, &former) || str_eq(former, value))
        return value;
    m->call->to_former_key = true;
    return former;
}
