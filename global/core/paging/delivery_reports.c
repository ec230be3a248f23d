#include "global/core/paging/delivery_reports.h"

#include "common/core/notify/digest.h"
#include "global/core/firings/named_firings.h"
#include "global/core/incident/digest_members.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/incident_table.h"
#include "global/core/node/node.h"

_Static_assert(sizeof(((struct undelivered *)0)->incident) == INCIDENT_ID_N + 1,
               "undelivered.incident must hold an incident ID");
_Static_assert(sizeof(((struct undelivered *)0)->page) == DEDUP_KEY_N + 1,
               "undelivered.page must hold a deduplication key");

void delivered_record(struct global *g, struct incident *i, struct str key, struct str target,
                      struct str reason)
{
    char *name = xstrndup(target.p, target.n);

    facts_page_reported(&i->facts, &(struct page_outcome){key, name, reason_parse(reason)},
                        REPORTED_DELIVERED, node_now(g));
    free(name);
    incident_changed(g, i);
}

static void record_failure(struct global *g, struct incident *i, const struct undelivered *u,
                           const char *page, const char *reason, struct out *out)
{
    incident_add_entry_once(g, i, out, "not delivered", str_from(u->target), str_from(u->why),
                            str_from(page));
    named_record_undelivered(g, i, str_eq_c(incident_id(i), u->incident) ? page : u->incident);
    facts_page_reported(
        &i->facts,
        &(struct page_outcome){str_from(page), u->target, reason_parse(str_from(reason))},
        u->busy ? REPORTED_BUSY : REPORTED_UNDELIVERED, node_now(g));
    incident_changed(g, i);
}

void undelivered_record(struct global *g, const struct undelivered *u, struct out *out)
{
    struct incident *i = incident_get(g, str_from(u->incident));
    struct digest_members members;
    uint64_t id;

    if (i != NULL)
        record_failure(g, i, u, u->page, u->reason, out);
    if (!digest_id_parse(str_from(u->incident), &id))
        return;
    members = digest_members_find(g, id, out_arena(out));
    for (size_t n = 0; n < members.n; n++) {
        const struct digest_record *r = digest_records_find(&members.v[n]->digests, id);

        if (r->key[0] != '\0')
            record_failure(g, members.v[n], u, r->key, r->reason, out);
    }
}
