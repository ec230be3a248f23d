#include "global/core/incidents/paging/ack_links.h"

#include "common/core/model/ack_link_key.h"
#include "common/core/model/ack_link_rate_limit.h"
#include "common/core/notify/digest.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/rejected_requests.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/config/config.h"
#include "global/core/config/people.h"
#include "global/core/incidents/record/incident_table.h"

struct ack_links {
    struct link_rate_limit tries;
    bool by_link; /* The current request was authenticated by a link key. */
};

struct ack_links *ack_links_new(void)
{
    return xcalloc(1, sizeof(struct ack_links));
}

struct str link_base(const struct global *g)
{
    return node_config(g)->web_url.n > 0 ? node_config(g)->web_url
                                         : str_from(node_context(g)->external_url);
}

struct str link_url(const struct global *g, const char *view, struct str id,
                    const struct person *to, bool names_message, struct arena *a)
{
    struct str key = STR_EMPTY;

    if (node_context(g)->dry_run)
        return STR_EMPTY;
    if (to != NULL)
        key = ack_link_key(a, node_config(g)->secret, id, to->user.name, node_now(g));
    if (names_message)
        key = ack_link_name_message(a, key, node_now(g).wall_ms);
    return arena_fmt(a, STR_FMT "/#/%s/" STR_FMT "%s" STR_FMT, STR_ARG(link_base(g)), view,
                     STR_ARG(id), key.n > 0 ? "?key=" : "", STR_ARG(key));
}

struct str link_key(const struct engine_request *r)
{
    struct str name = STR(ACK_LINK_QUERY);

    return str_starts(r->query, name) ? str_sub(r->query, name.n, r->query.n) : STR_EMPTY;
}

struct str link_comment(const struct global *g, struct str comment, struct out *out)
{
    return node_modules(g)->ack_links->by_link ? ack_link_comment(out_arena(out), comment)
                                               : comment;
}

static void reply_rate_limited(struct global *g, const struct engine_request *r, int64_t wait_ms,
                               struct out *out)
{
    struct arena *a = out_arena(out);

    global_count_rejection(g, out, r, REJECTED_LINK);
    out_reply(out, &(struct engine_reply){
                       .request_id = r->id,
                       .status = 429,
                       .content_type = "application/json",
                       .headers = {{"Retry-After",
                                    arena_fmt(a, "%lld", (long long)wait_ms / MS_PER_S + 1)}},
                       .body = STR("{\"error\":\"" ACK_LINK_ERROR_RATE_LIMITED "\"}")});
}

/* Checks the key against the ID, and then against each digest that has contained the incident. */
static enum ack_link_status check_key(const struct global *g, struct str id, struct str key,
                                      struct str *ret_user, struct arena *a)
{
    const struct incident *i = incident_get(g, id);
    struct str secret = node_config(g)->secret;
    enum ack_link_status status = ack_link_check(a, secret, id, key, node_now(g), ret_user);

    for (size_t n = i != NULL ? i->digests.n : 0; status == ACK_LINK_INVALID && n > 0; n--)
        status = ack_link_check(a, secret, digest_id_text(i->digests.v[n - 1].id, a), key,
                                node_now(g), ret_user);
    return status;
}

bool link_authenticate(struct global *g, struct engine_request *r, struct str incident,
                       struct out *out)
{
    int64_t wait_ms = link_rate_limit_wait_ms(&node_modules(g)->ack_links->tries, r->from,
                                              link_key(r), node_now(g));
    struct str user = STR_EMPTY;
    enum ack_link_status status;

    r->who = (struct principal){.kind = PRINCIPAL_NONE, .by = LOGIN_LINK};
    if (wait_ms > 0) {
        reply_rate_limited(g, r, wait_ms, out);
        return false;
    }
    status = check_key(g, incident, link_key(r), &user, out_arena(out));
    link_rate_limit_record(&node_modules(g)->ack_links->tries, r->from, link_key(r),
                           status != ACK_LINK_INVALID, node_now(g));
    if (status == ACK_LINK_VALID && global_config_user_with_access(node_config(g), user) != NULL) {
        r->who = (struct principal){.kind = PRINCIPAL_USER, .by = LOGIN_LINK, .user = user};
        node_modules(g)->ack_links->by_link = true;
        return true;
    }
    global_count_rejection(g, out, r, REJECTED_LINK);
    if (status == ACK_LINK_INVALID)
        out_reply_error(out, r->id, 403, ACK_LINK_ERROR_INVALID);
    else if (status == ACK_LINK_EXPIRED)
        out_reply_error(out, r->id, 403, ACK_LINK_ERROR_EXPIRED);
    else if (user_is_locked(node_config(g), user))
        out_reply_error(out, r->id, 403,
                        "this link is no longer valid because user " STR_FMT " is locked",
                        STR_ARG(user));
    else
        out_reply_error(out, r->id, 403,
                        "this link is no longer valid because user " STR_FMT
                        " was removed from the configuration; log in instead",
                        STR_ARG(user));
    return false;
}

void link_reset(struct global *g)
{
    node_modules(g)->ack_links->by_link = false;
}

bool link_authenticated_request(const struct global *g)
{
    return node_modules(g)->ack_links->by_link;
}
