#include "global/core/incidents/inhibition/inhibition_json.h"

#include "common/base/vec.h"
#include "global/core/incidents/inhibition/inhibition.h"
#include "global/core/incidents/inhibition/rule_index.h"
#include "global/core/incidents/record/incident.h"

/* Returns the number of incidents that were left out. */
static size_t put_list(struct json_writer *w, const char *key, const struct index_matches *list,
                       size_t max)
{
    json_key_array(w, key);
    for (size_t n = 0; n < list->n && n < max; n++) {
        const struct incident *i = list->v[n].entry->incident;

        JSON_OBJECT(w, KV("id", incident_id(i)), KV("team", i->facts.shared.team_name),
                    KV("rule", list->v[n].rule->name), KV("title", i->title));
    }
    json_close_array(w);
    return list->n > max ? list->n - max : 0;
}

void inhibition_put_sources(struct json_writer *w, const struct incident *i)
{
    struct index_matches sources = {0};

    inhibition_sources(i, &sources);
    if (sources.n > 0)
        (void)put_list(w, "inhibited_by", &sources, INHIBITED_BY_SHOWN_MAX);
    VEC_CLEAR(&sources);
}

void inhibition_put_sources_of_alert(struct json_writer *w, const struct global *g,
                                     const struct report *report)
{
    struct index_matches sources = {0};

    inhibition_sources_of_alert(g, report, &sources);
    if (sources.n > 0)
        (void)put_list(w, "inhibited_by", &sources, 1);
    VEC_CLEAR(&sources);
}

void inhibition_put_targets(struct json_writer *w, const struct incident *i)
{
    struct index_matches targets = {0};

    inhibition_targets(i, &targets);
    if (targets.n > 0)
        json_put_u64(w, "inhibits_left_out", put_list(w, "inhibits", &targets, INHIBITS_SHOWN_MAX));
    VEC_CLEAR(&targets);
}
