#include "global/core/lifecycle/ack_propagation.h"

#include "common/base/json/json.h"
#include "global/core/incident/incident.h"
#include "global/core/replication/mirrors.h"
#include "global/core/replication/node_status.h"
#include "global/core/sites/members.h"

#define NAMED_MAX 20

static bool may_page(const struct global *g, const struct incident *i, const struct site *site)
{
    return !mirror_reached(g, incident_id(i), site) &&
           global_peer_on_duty(g, str_from(site->name), NULL) == NULL;
}

/* Returns the next firing member after `after` whose site may keep paging on standby, or NULL. Pass
 * NULL to start. */
static const struct member *next(const struct global *g, const struct incident *i,
                                 const struct member *after)
{
    const struct site *seen = after != NULL ? after->stream->site : NULL;
    const struct member *m = after != NULL ? after : TAILQ_FIRST(&i->members);

    for (; m != NULL; m = TAILQ_NEXT(m, incident_link)) {
        if (m->stream->site == seen || !member_holds_open(g, m) || member_suppressed(m))
            continue;
        /* Skip further members of this site, because thousands of members come from a few sites. */
        seen = m->stream->site;
        if (may_page(g, i, seen))
            return m;
    }
    return NULL;
}

enum reach cut_off_reach(const struct global *g, const struct incident *i)
{
    enum reach ret = REACH_ALL;

    for (const struct member *m = next(g, i, NULL); m != NULL; m = next(g, i, m)) {
        if (!m->stream->site->silent)
            return REACH_WAITING;
        ret = REACH_CUT;
    }
    return ret;
}

bool cut_off_write(const struct global *g, const struct incident *i, bool silent,
                   struct json_writer *w)
{
    const struct site *named[NAMED_MAX];
    size_t n = 0;

    for (const struct member *m = next(g, i, NULL); m != NULL && n < NAMED_MAX; m = next(g, i, m)) {
        bool again = silent && !m->stream->site->silent;

        for (size_t k = 0; k < n; k++)
            again |= named[k] == m->stream->site;
        if (again)
            continue;
        if (n == 0)
            json_key_array(w, "cut_off");
        named[n++] = m->stream->site;
        json_add_str(w, str_from(m->stream->site->name));
    }
    if (n > 0)
        json_close_array(w);
    return n > 0;
}
