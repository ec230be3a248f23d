#include "global/core/health/status/site_contact.h"

#include "common/base/json/json.h"
#include "common/base/vec.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/incidents/record/firing_by_site.h"
#include "global/core/incidents/record/incident.h"

#define SITES_NAMED_MAX 5
#define URLS_MAX 10

struct unreachable {
    const struct site *sites[SITES_NAMED_MAX];
    const char *urls[URLS_MAX];
    size_t sites_n, urls_n;
    bool has_more_sites, may_page;
};

/* After a restart, an edge counts as connected before it has sent anything. During that time, only
 * the paging duty of another node shows that the edge is in contact. */
bool site_contact_has_edge(const struct global *g, const struct stream *s)
{
    return (stream_connected(s) &&
            (s->last_heard_mono_ms >= 0 || node_status_group_on_duty(g, s))) ||
           node_status_peer_contact_ago(g, s->site, s) != TIME_NEVER;
}

/* Checks the edges in the group of `of`, or all edges of the site if `of` is NULL. */
static bool has_contact(const struct global *g, const struct site *site, const struct stream *of)
{
    const struct stream *s;

    TAILQ_FOREACH (s, &site->streams, site_link) {
        if ((of == NULL || stream_same_group(s, of)) && site_contact_has_edge(g, s))
            return true;
    }
    return false;
}

bool site_contact_has_any_edge(const struct global *g, const struct site *site)
{
    return has_contact(g, site, NULL);
}

static void add_edge(struct unreachable *u, const struct stream *s)
{
    bool skip = s->standby_url[0] == '\0' || u->urls_n == URLS_MAX;

    u->may_page |= !s->lacks_standby;
    for (size_t n = 0; n < u->urls_n; n++)
        skip |= strcmp(u->urls[n], s->standby_url) == 0;
    if (!skip)
        u->urls[u->urls_n++] = s->standby_url;
}

static void add_group(struct unreachable *u, const struct stream *of)
{
    const struct stream *s;
    size_t n = 0;

    while (n < u->sites_n && u->sites[n] != of->site)
        n++;
    if (n == SITES_NAMED_MAX)
        u->has_more_sites = true;
    else if (n == u->sites_n)
        u->sites[u->sites_n++] = of->site;
    TAILQ_FOREACH (s, &of->site->streams, site_link) {
        if (stream_same_group(s, of) && !stream_is_replaced(s))
            add_edge(u, s);
    }
}

static void put_message(struct json_writer *w, const struct unreachable *u)
{
    struct buf b CLEARED = BUF_EMPTY;
    bool one = u->sites_n == 1;

    for (size_t n = 0; n < u->sites_n; n++)
        buf_add_fmt(&b, "%s%s", n > 0 ? ", " : one ? "Site " : "Sites ", u->sites[n]->name);
    buf_add_fmt(&b, "%s %s unreachable, so %s ", u->has_more_sites ? " and others" : "",
                one ? "is" : "are", one ? "its" : "their");
    buf_add_str(&b, u->may_page
                        ? STR("edges may still page, even after you respond here. To stop them, "
                              "use the link in a page from an edge, or acknowledge at an edge.")
                        : STR("alerts may be out of date."));
    json_put_str(w, "message", buf_str(&b));
}

void site_contact_put_unreachable(struct json_writer *w, const struct global *g,
                                  const struct incident *const *incidents, size_t n)
{
    struct unreachable u = {.sites_n = 0};

    for (size_t k = 0; k < n; k++) {
        VEC_EACH (&incidents[k]->firing_sites, const struct firing_site, f) {
            for (const struct report *report = f->report; report != NULL;
                 report = firing_index_next_group(report)) {
                if (!has_contact(g, f->site, report->stream))
                    add_group(&u, report->stream);
            }
        }
    }
    if (u.sites_n == 0)
        return;
    json_key_object(w, "unreachable");
    json_key_array(w, "sites");
    for (size_t k = 0; k < u.sites_n; k++)
        json_add_str(w, str_from(u.sites[k]->name));
    json_close_array(w);
    json_put_bool(w, "may_page", u.may_page);
    put_message(w, &u);
    json_key_array(w, "urls");
    for (size_t k = 0; k < u.urls_n; k++)
        json_add_str(w, str_from(u.urls[k]));
    json_close_array(w);
    json_close_object(w);
}
