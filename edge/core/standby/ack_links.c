#include "edge/core/standby/ack_links.h"

#include "common/core/model/ack_link_key.h"
#include "common/core/web/assets.h"
#include "edge/core/node/node.h"
#include "edge/core/standby/incidents_api.h"
#include "edge/core/standby/standby_internal.h"

#define INCIDENTS "/api/v1/incidents/"

/* Returns the user that standby.steps names as the only reader of the receiver, or "" if it names
 * no user. */
static struct str receiver_user(const struct standby_config *c, const struct receiver *r)
{
    for (size_t i = 0; i < c->steps_n; i++) {
        const struct standby_step *step = &c->steps[i];

        for (size_t k = 0; k < step->notify_n; k++) {
            if (step->notify[k] == r && step->users[k].n > 0)
                return step->users[k];
        }
    }
    return STR_EMPTY;
}

struct str standby_link_url(const struct edge *e, const struct edge_config *c,
                            const struct receiver *to, struct str incident, struct now now,
                            struct arena *a)
{
    const struct federation_config *f = c->federation;
    struct str base = f->web_url.n > 0 ? f->web_url : edge_options(e)->external_url;
    struct str key = ack_link_key(a, str_from(edge_standby(e)->key), incident,
                                  receiver_user(&f->standby, to), now);

    if (key.n == 0)
        return arena_fmt(a, STR_FMT "/#/incidents/" STR_FMT, STR_ARG(base), STR_ARG(incident));
    return arena_fmt(a, STR_FMT ACK_LINK_PATH_PREFIX "/#/incidents/" STR_FMT "?key=" STR_FMT,
                     STR_ARG(base), STR_ARG(incident), STR_ARG(key));
}

struct str standby_link_comment(const struct standby *s, struct str comment, size_t max,
                                struct out *out)
{
    struct str annotated = ack_link_comment(out_arena(out), comment);

    return s->by_link && annotated.n <= max ? annotated : comment;
}

/* Returns the open incident that a link refers to, or NULL. Both the standby ID and the global ID
 * match, because the incident may have been given a global ID after the link was sent. */
static const struct standby_incident *find_linked_incident(const struct standby *s, struct str id)
{
    const struct standby_incident *i;

    TAILQ_FOREACH (i, &s->incidents, link) {
        if (i->resolved_mono_ms == 0 && (str_eq_c(id, i->r.id) || str_eq_c(id, i->global_id)))
            return i;
    }
    return NULL;
}

static void reject(struct standby *s, const struct engine_request *r, int status, const char *why,
                   struct out *out)
{
    s->count.links_rejected += status == 403 || status == 429;
    out_reply_error(out, r->id, status, "%s", why);
}

static void handle_incident_request(struct edge *e, struct standby *s,
                                    const struct engine_request *r, struct str path, struct now now,
                                    struct out *out)
{
    struct str rest = str_sub(path, sizeof(INCIDENTS) - 1, path.n), user = STR_EMPTY;
    struct str id = str_sub(rest, 0, str_find_char(rest, '/'));
    struct str key = str_sub(r->query, sizeof(ACK_LINK_QUERY) - 1, r->query.n);
    struct engine_request by_link = *r;
    const struct standby_incident *i;
    enum ack_link_status status;

    if (link_rate_limit_wait_ms(&s->link_rate_limit, r->from, key, now) > 0) {
        reject(s, r, 429, ACK_LINK_ERROR_RATE_LIMITED, out);
        return;
    }
    status = ack_link_check(out_arena(out), str_from(s->key), id, key, now, &user);
    link_rate_limit_record(&s->link_rate_limit, r->from, key, status != ACK_LINK_INVALID, now);
    i = status == ACK_LINK_VALID ? find_linked_incident(s, id) : NULL;
    if (!str_starts(r->query, STR(ACK_LINK_QUERY)) || status == ACK_LINK_INVALID) {
        reject(s, r, 403, ACK_LINK_ERROR_INVALID, out);
    } else if (status == ACK_LINK_EXPIRED) {
        reject(s, r, 403, ACK_LINK_ERROR_EXPIRED, out);
    } else if (i == NULL) {
        reject(s, r, 404,
               "this incident has no firing alerts on this edge; it may already be resolved", out);
    } else {
        by_link.who = (struct principal){.kind = PRINCIPAL_USER, .user = user};
        by_link.path = arena_fmt(out_arena(out), INCIDENTS "%s" STR_FMT,
                                 i->global_id[0] != '\0' ? i->global_id : i->r.id,
                                 STR_ARG(str_sub(rest, id.n, rest.n)));
        s->by_link = true;
        (void)standby_request(e, s, &by_link, now, out);
        s->by_link = false;
    }
}

bool standby_link_request(struct edge *e, const struct engine_request *r, struct now now,
                          struct out *out)
{
    struct str path = str_sub(r->path, sizeof(ACK_LINK_PATH_PREFIX) - 1, r->path.n);
    const struct web_asset *page = web_asset_find_edge(path);

    if (!str_starts(r->path, STR(ACK_LINK_PATH_PREFIX "/")))
        return false;
    if (page != NULL && str_eq_c(r->method, "GET"))
        web_asset_reply(page, r, out);
    else if (ack_link_allows_path(path, STR(INCIDENTS)))
        handle_incident_request(e, edge_standby(e), r, path, now, out);
    else
        return false;
    return true;
}
