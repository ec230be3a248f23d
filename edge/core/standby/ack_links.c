#include "edge/core/standby/ack_links.h"

#include "common/core/model/ack_link_key.h"
#include "edge/core/node/node.h"
#include "edge/core/standby/standby_internal.h"

struct str standby_receiver_user(const struct standby_config *c, struct str receiver)
{
    for (size_t i = 0; i < c->steps_n; i++) {
        const struct standby_step *step = &c->steps[i];

        for (size_t k = 0; k < step->notify_n; k++) {
            if (str_eq(step->notify[k]->name, receiver) && step->users[k].n > 0)
                return step->users[k];
        }
    }
    return STR_EMPTY;
}

struct str standby_link_url(const struct edge *e, const struct edge_config *c, struct str to,
                            const char *view, struct str id, int64_t sent_wall_ms, struct now now,
                            struct arena *a)
{
    const struct federation_config *f = c->federation;
    struct str base = f->web_url.n > 0 ? f->web_url : edge_options(e)->external_url;
    struct str key = ack_link_key(a, str_from(edge_standby(e)->key), id,
                                  standby_receiver_user(&f->standby, to), now);

    /* A shared URL may lead to an older edge, which would reject the suffix. */
    if (f->web_url.n == 0 || edge_standby(e)->message_links)
        key = ack_link_name_message(a, key, sent_wall_ms);
    if (key.n == 0)
        return arena_fmt(a, STR_FMT "/#/%s/" STR_FMT, STR_ARG(base), view, STR_ARG(id));
    return arena_fmt(a, STR_FMT ACK_LINK_PATH_PREFIX "/#/%s/" STR_FMT "?key=" STR_FMT,
                     STR_ARG(base), view, STR_ARG(id), STR_ARG(key));
}

bool standby_names_user(const struct standby_config *c, struct str user)
{
    for (size_t i = 0; i < c->steps_n && user.n > 0; i++) {
        for (size_t k = 0; k < c->steps[i].notify_n; k++) {
            if (str_eq(c->steps[i].users[k], user))
                return true;
        }
    }
    return false;
}
