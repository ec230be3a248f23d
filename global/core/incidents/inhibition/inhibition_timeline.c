#include "global/core/incidents/inhibition/inhibition_timeline.h"

#include "common/base/vec.h"
#include "global/core/incidents/inhibition/rule_index.h"
#include "global/core/incidents/record/incident.h"

struct recorded {
    bool inhibited;
    /* Number of inhibitions so far. It is the key that merges the entries of different nodes. */
    size_t starts;
};

static struct recorded read_timeline(const struct incident *i)
{
    struct recorded r = {.inhibited = false};

    VEC_EACH (&i->timeline, const struct timeline_entry, e) {
        struct timeline_event event = timeline_read_entry(e);

        if (event.node.n > 0)
            continue;
        if (str_eq_c(event.what, "inhibited"))
            r = (struct recorded){.inhibited = true, .starts = r.starts + 1};
        else if (str_eq_c(event.what, "uninhibited") || str_eq_c(event.what, "reopened"))
            r.inhibited = false;
    }
    return r;
}

void inhibition_record_start(struct global *g, struct incident *i, const struct index_match *source,
                             struct out *out)
{
    const struct incident *by = source->entry->incident;
    struct recorded r = read_timeline(i);

    if (r.inhibited)
        return;
    incident_add_entry_once(g, i, out, "inhibited", STR_EMPTY,
                            arena_fmt(out_arena(out), "incident %.8s (%s) under rule " STR_FMT,
                                      by->id, by->title, STR_ARG(source->rule->name)),
                            arena_fmt(out_arena(out), "%zu", r.starts + 1));
    OUT_LOG(out, LOG_INFO, "inhibition", "incident is inhibited", KV("incident", incident_id(i)),
            KV("source", incident_id(by)), KV("rule", source->rule->name));
}

void inhibition_record_end(struct global *g, struct incident *i, struct out *out)
{
    struct recorded r = read_timeline(i);

    if (!r.inhibited)
        return;
    incident_add_entry_once(g, i, out, "uninhibited", STR_EMPTY, STR_EMPTY,
                            arena_fmt(out_arena(out), "%zu", r.starts));
    OUT_LOG(out, LOG_INFO, "inhibition", "inhibition ended", KV("incident", incident_id(i)));
}
