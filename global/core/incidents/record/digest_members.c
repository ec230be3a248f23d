#include "global/core/incidents/record/digest_members.h"

#include "common/base/vec.h"
#include "common/core/notify/digest.h"
#include "global/core/incidents/record/archive_keys.h"
#include "global/core/incidents/record/incident_table.h"

struct digest_members digest_members_find(const struct global *g, uint64_t id, struct arena *a)
{
    struct incident_set set CLEARED_SET =
        incident_set_for_key(g, archive_key_of_digest(digest_code(id)));
    struct digest_members ret = {.v = ARENA_ARRAY(a, struct incident *, set.n + 1)};
    uint64_t count = 0;

    VEC_EACH (&set, struct incident *, i) {
        const struct digest_record *r = digest_records_find(&(*i)->digests, id);

        if (r == NULL)
            continue;
        ret.v[ret.n++] = *i;
        ret.sent_wall_ms = r->at_wall_ms;
        count = r->count;
    }
    ret.missing = count > ret.n ? count - ret.n : 0;
    return ret;
}
