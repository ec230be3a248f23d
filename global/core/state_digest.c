#include "global/core/state_digest.h"

#include "global/core/cluster/replication/mirror_body.h"
#include "global/core/cluster/replication/mirrors.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"

static uint64_t incident_digest(const struct global *g)
{
    uint64_t sum = 0;

    for (struct incident *i = incident_first(g); i != NULL; i = incident_next(i)) {
        uint64_t h = fnv1a_64(FNV1A_64_BASIS, i->id, INCIDENT_ID_N);

        h = hash_mix(h, i->facts.resolved ? 1 : incident_acked(i) ? 2 : 3);
        h = hash_mix(h, i->facts.shared.at.phase * 1000000 + i->facts.shared.at.round * 1000 +
                            (unsigned)(i->facts.shared.at.step + 1));
        sum += hash_mix(h, i->sites.n + i->alert_sites.n);
    }
    return sum;
}

uint64_t global_digest_alerts(const struct global *g)
{
    uint64_t sum = 0;

    for (const struct stream *s = stream_first(g); s != NULL; s = stream_next(s)) {
        uint64_t h = str_hash(str_from(s->uuid));

        h = hash_mix(h, str_hash(str_from(s->node)));
        h = hash_mix(hash_mix(h, s->at.epoch), s->at.cursor);
        sum += hash_mix(hash_mix(h, s->at.live_from), s->at.live_to);
    }
    for (const struct report *report = report_first(g); report != NULL;
         report = report_next(report)) {
        uint64_t h = hash_mix(str_hash(str_from(report->stream->uuid)), report->fp);

        h = hash_mix(hash_mix(h, report->s.epoch), report->s.seq);
        h = hash_mix(h, (uint64_t)report->s.firing | (uint64_t)report->holds_open << 1);
        h = hash_mix(h, str_hash(report->s.suppressed));
        sum += hash_mix(h, labels_fingerprint(report->s.labels));
    }
    return sum;
}

uint64_t global_digest(const struct global *g)
{
    uint64_t sum = global_digest_alerts(g) + incident_digest(g);

    for (const struct mirror *m = mirror_first(g); m != NULL; m = mirror_next(m)) {
        struct arena *a CLEARED_ARENA = arena_new(0);
        uint64_t h = hash_mix(str_hash(m->incident), str_hash(m->origin));

        sum += hash_mix(hash_mix(hash_mix(h, m->epoch), m->ver), str_hash(mirror_body(m, a)));
    }
    return sum;
}
