#include "common/core/integrations/buttons.h"

#include "common/base/text/time_text.h"

static const struct {
    const char *prefix, *label;
} actions[BUTTON_ACTIONS] = {
    [BUTTON_ACK] = {"a:", "Acknowledge"},
    [BUTTON_SNOOZE] = {"s:", "Snooze"},
    [BUTTON_ESCALATE] = {"e:", "Escalate"},
};

static bool is_offered(const struct notice_page *p, enum button_action action)
{
    if (p->digest != NULL)
        return p->event == NOTICE_PAGE && action != BUTTON_ESCALATE;
    if (p->event == NOTICE_ACKNOWLEDGED)
        return action != BUTTON_ACK;
    return !notice_event_closes(p->event);
}

static struct str label_of(const struct integration_call *c, enum button_action action)
{
    struct buf b = BUF_EMPTY;

    buf_add_fmt(&b, "%s%s", actions[action].label, c->notice->page->digest != NULL ? " all" : "");
    if (action == BUTTON_SNOOZE) {
        buf_add_char(&b, ' ');
        duration_add(&b, c->buttons.snooze_ms);
    }
    return buf_take(&b, c->arena);
}

size_t buttons_of(const struct integration_call *c, struct button ret[BUTTON_ACTIONS])
{
    size_t n = 0;

    for (enum button_action k = 0; c->buttons.token.n > 0 && k < BUTTON_ACTIONS; k++) {
        if (is_offered(c->notice->page, k))
            ret[n++] = (struct button){.action = k,
                                       .label = label_of(c, k),
                                       .data = arena_fmt(c->arena, "%s" STR_FMT, actions[k].prefix,
                                                         STR_ARG(c->buttons.token))};
    }
    return n;
}

bool button_data_parse(struct str data, enum button_action *ret, struct str *ret_token)
{
    for (enum button_action k = 0; data.n <= BUTTON_DATA_MAX && k < BUTTON_ACTIONS; k++) {
        if (str_starts(data, str_from(actions[k].prefix))) {
            *ret = k;
            *ret_token = str_sub(data, strlen(actions[k].prefix), data.n);
            return true;
        }
    }
    return false;
}

bool notice_starts_message(const struct notice *n)
{
    return n->page != NULL && n->page->digest == NULL &&
           (n->page->event == NOTICE_PAGE || n->page->event == NOTICE_REOPENED);
}

struct str message_to_update(const struct integration_call *c)
{
    return notice_starts_message(c->notice) ? STR_EMPTY : c->page_handle;
}
