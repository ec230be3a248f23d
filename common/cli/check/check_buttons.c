#include "common/cli/check/check_buttons.h"

#include "common/core/integrations/integration.h"
#include "global/core/config/config.h"

static void check_receiver(const struct global_config *c, const struct receiver *r,
                           struct error_list *ret)
{
    for (size_t i = 0; i < r->n; i++) {
        if (r->v[i].has_buttons && !buttons_config_accepts(&c->buttons, r->v[i].integration))
            error_list_add_note(ret, r->line,
                                "receiver \"" STR_FMT
                                "\" sends no buttons unless global.yml sets buttons.%s",
                                STR_ARG(str_sub(r->name, 0, 100)), r->v[i].integration->name);
    }
}

static bool is_shared(const struct global_config *c, struct str contact, struct str id)
{
    size_t n = 0;

    for (size_t i = 0; i < c->users_n; i++)
        n += str_eq(labels_get(c->users[i].user.contacts, contact), id);
    return n > 1;
}

static void check_user(const struct global_config *c, const struct chat_buttons_config *chat,
                       const char *service, const struct person *p, struct error_list *ret)
{
    struct str id = labels_get(p->user.contacts, chat->contact);
    const char *problem;

    if (id.n == 0)
        problem = "is not set";
    else if (id.p[0] == '@' || id.p[0] == '#')
        problem = "is a name instead of an ID";
    else if (is_shared(c, chat->contact, id))
        problem = "is the same as another user's";
    else
        return;
    error_list_add_note(ret, p->line,
                        "the buttons in %s may not work for user " STR_FMT
                        ", because the contact \"" STR_FMT "\" %s",
                        service, STR_ARG(p->user.name), STR_ARG(chat->contact), problem);
}

void check_buttons(const struct global_config *c, const struct global_config *part,
                   struct error_list *ret)
{
    for (size_t i = 0; i < part->receivers.n; i++)
        check_receiver(c, &part->receivers.v[i], ret);
    for (size_t i = 0; i < part->users_n; i++) {
        if (c->buttons.slack != NULL)
            check_user(c, c->buttons.slack, "Slack", &part->users[i], ret);
        if (c->buttons.telegram != NULL)
            check_user(c, c->buttons.telegram, "Telegram", &part->users[i], ret);
    }
}
