#include "edge/core/standby/api/links.h"

#include "common/core/model/ack_link_key.h"
#include "common/core/notify/digest.h"
#include "common/core/web/assets.h"
#include "edge/core/node/node.h"
#include "edge/core/standby/api/bulk_actions.h"
#include "edge/core/standby/api/incidents_api.h"
#include "edge/core/standby/reconcile.h"
#include "edge/core/standby/standby_internal.h"

#define INCIDENTS "/api/v1/incidents/"

/* Returns the open incident that a link refers to, or NULL. Both the standby ID and the global ID
 * match, because the incident may have been given a global ID after the link was sent. */
static const struct standby_incident *find_linked_incident(const struct standby *s, struct str id,
                                                           struct now now)
{
    const struct standby_incident *i;

    TAILQ_FOREACH (i, &s->incidents, link) {
        if (standby_is_answerable(i, now) && (str_eq_c(id, i->r.id) || str_eq_c(id, i->global_id)))
            return i;
    }
    return standby_find_by_global_id(s, id, now);
}

static void reject(struct standby *s, const struct engine_request *r, int status, const char *why,
                   struct out *out)
{
    s->count.links_rejected += status == 403 || status == 429;
    out_reply_error(out, r->id, status, "%s", why);
}

/* Checks the key against the ID, and then against each digest that has contained the incident. Sets
 * s->link_digest. */
static enum ack_link_status check_key(struct standby *s, struct str id, struct str key,
                                      struct now now, struct str *ret_user, struct arena *a)
{
    enum ack_link_status status = ack_link_check(a, str_from(s->key), id, key, now, ret_user);
    const struct standby_incident *i =
        status == ACK_LINK_INVALID ? find_linked_incident(s, id, now) : NULL;

    s->link_digest = STR_EMPTY;
    for (size_t n = i != NULL ? i->digests.n : 0; status == ACK_LINK_INVALID && n > 0; n--) {
        s->link_digest = digest_id_text(i->digests.v[n - 1].id, a);
        status = ack_link_check(a, str_from(s->key), s->link_digest, key, now, ret_user);
    }
    return status;
}

/* Sets the user in *r if its key is valid for `id`. Otherwise responds and returns false. */
static bool authenticate(struct standby *s, struct engine_request *r, struct str id, struct now now,
                         struct out *out)
{
    struct str key = str_sub(r->query, sizeof(ACK_LINK_QUERY) - 1, r->query.n), user = STR_EMPTY;
    enum ack_link_status status;

    if (link_rate_limit_wait_ms(&s->link_rate_limit, r->from, key, now) > 0) {
        reject(s, r, 429, ACK_LINK_ERROR_RATE_LIMITED, out);
        return false;
    }
    status = check_key(s, id, key, now, &user, out_arena(out));
    link_rate_limit_record(&s->link_rate_limit, r->from, key, status != ACK_LINK_INVALID, now);
    if (!str_starts(r->query, STR(ACK_LINK_QUERY)) || status == ACK_LINK_INVALID) {
        reject(s, r, 403, ACK_LINK_ERROR_INVALID, out);
        return false;
    }
    if (status == ACK_LINK_EXPIRED) {
        reject(s, r, 403, ACK_LINK_ERROR_EXPIRED, out);
        return false;
    }
    r->who = (struct principal){.kind = PRINCIPAL_USER, .by = LOGIN_LINK, .user = user};
    return true;
}

static void handle_api_request(struct edge *e, struct standby *s, const struct engine_request *r,
                               struct str path, struct now now, struct out *out)
{
    bool is_incident = str_starts(path, STR(INCIDENTS));
    struct str rest = str_sub(path, strlen(is_incident ? INCIDENTS : STANDBY_DIGESTS_PATH), path.n);
    struct str id = str_sub(rest, 0, str_find_char(rest, '/'));
    struct engine_request by_link = *r;
    const struct standby_incident *i;

    if (!authenticate(s, &by_link, id, now, out))
        return;
    out_audit_set_user(out, r->id, &by_link.who);
    if (str_eq_c(r->method, "POST"))
        standby_update(e, s, now, out);
    i = is_incident ? find_linked_incident(s, id, now) : NULL;
    if (is_incident && i == NULL) {
        reject(s, r, 404,
               "this incident has no firing alerts on this edge; it may already be resolved", out);
        return;
    }
    by_link.path = i == NULL
                       ? path
                       : arena_fmt(out_arena(out), INCIDENTS "%s" STR_FMT, standby_display_id(i),
                                   STR_ARG(str_sub(rest, id.n, rest.n)));
    s->by_link = true;
    (void)standby_request(e, s, &by_link, now, out);
    s->by_link = false;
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
    else if (ack_link_allows_path(path))
        handle_api_request(e, edge_standby(e), r, path, now, out);
    else
        return false;
    return true;
}
