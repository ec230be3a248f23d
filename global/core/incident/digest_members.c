#include "global/core/incident/digest_members.h"

#include "global/core/incident/incident_table.h"

struct digest_members digest_members_find(const struct global *g, uint64_t id, struct arena *a)
{
    struct digest_members ret = {.v = ARENA_ARRAY(a, struct incident *, incident_count(g) + 1)};
    uint64_t count = 0;

    for (struct incident *i = incident_first(g); i != NULL; i = incident_next(i)) {
        const struct digest_record *r = digest_records_find(&i->digests, id);

        if (r == NULL)
            continue;
        ret.v[ret.n++] = i;
        ret.sent_wall_ms = r->at_wall_ms;
        count = r->count;
    }
    ret.missing = count > ret.n ? count - ret.n : 0;
    return ret;
}
