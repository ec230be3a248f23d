/* Reads the currently firing alerts from the edge's API and converts them to history lines for
 * "tocsinctl explain". */
#include "common/base/ascii_and_encodings.h"
#include "common/base/json/json_fields.h"
#include "common/base/text/time_text.h"
#include "common/cli/history/explain_facts.h"
#include "common/cli/lib/human_output.h"
#include "common/core/model/site_label.h"

/* Maximum number of alerts to convert. This is more than explain prints. */
#define CURRENT_ALERTS_MAX 100

static struct json_object *add_line(const struct explain_context *s, struct merged_history *history,
                                    const char *what, struct str fp, int64_t at_ms)
{
    struct json_object *line = json_object_new_object();

    objects_set_text(line, "what", str_from(what));
    objects_set_text(line, "fp", fp);
    objects_set_text(line, "node", s->history_sources->all.v[0].name);
    (void)json_object_object_add(line, "at_ms", json_object_new_int64(at_ms));
    (void)json_object_array_add(history->lines, line);
    return line;
}

/* Adds a "muted" line if the alert is suppressed. The line has no time, because the API does not
 * report when the suppression began. */
static void add_mutes(const struct explain_context *s, struct json_object *status, struct str fp,
                      struct merged_history *history)
{
    static const struct {
        const char *key, *by, *cause;
    } mutes[] = {{"inhibitedBy", "inhibition", "inhibited"},
                 {"silencedBy", "silence", "silence"},
                 {"mutedBy", "mute_time_interval", "muted"}};

    for (size_t i = 0; i < ARRAY_SIZE(mutes); i++) {
        struct json_object *list = am_list_of(status, mutes[i].key), *line;

        if (am_length(list) == 0)
            continue;
        line = add_line(s, history, "muted", fp, 0);
        objects_set_text(line, "by", str_from(mutes[i].by));
        objects_set_text(line, "cause",
                         arena_fmt(s->arena, "%s:" STR_FMT, mutes[i].cause,
                                   STR_ARG(json_str(json_object_array_get_idx(list, 0)))));
        return;
    }
}

static void add_alert(const struct explain_context *s, struct json_object *alert,
                      struct merged_history *history)
{
    struct json_object *labels = am_object_of(alert, "labels");
    struct str fp = am_text_of(alert, "fingerprint");
    int64_t starts_ms = 0;

    if (fp.n == 0 || labels == NULL ||
        time_parse(am_text_of(alert, "startsAt"), &starts_ms, NULL) < 0)
        return;
    (void)json_object_object_add(history->alerts, arena_str(s->arena, fp).p,
                                 json_object_get(labels));
    add_mutes(s, am_object_of(alert, "status"), fp, history);
    (void)add_line(s, history, "fires", fp, starts_ms);
}

/* Fetches the matching alerts from /alerts/groups, because only that endpoint reports which time
 * intervals mute an alert. */
static int get_groups(const struct explain_context *s, const char *const *filters, size_t n,
                      struct cli_response *ret)
{
    struct buf path CLEARED = BUF_EMPTY;

    buf_add_str(&path, STR("/alerts/groups?"));
    for (size_t i = 0; i < n; i++)
        cli_path_add_param(&path, "filter", filters[i]);
    return am_get(s->history_sources->am, path.p, json_type_array, ret, NULL);
}

bool explain_add_current_alerts(const struct explain_context *s, const struct history_request *q,
                                struct merged_history *history)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    size_t n = 0;

    if (!s->now || s->history_sources->am->http.url == NULL)
        return false;
    if (get_groups(s, q->filters, q->filters_n, &response) == 0) {
        JSON_EACH (response.json, group) {
            JSON_EACH (am_list_of(group.o, "alerts"), it) {
                if (n++ < CURRENT_ALERTS_MAX)
                    add_alert(s, it.o, history);
            }
        }
    }
    return n > 0;
}

bool explain_is_muted(const struct explain_context *s, const struct firing *f)
{
    /* Skip the site label, because the global tier may have added it. */
    struct labels own = labels_without_sites(s->arena, f->labels);
    struct cli_response response CLEARED_RESPONSE = {0};
    bool known = false, muted = false;

    if (!s->now || f->resolved_ms != 0 || s->history_sources->am->http.url == NULL)
        return true;
    if (get_groups(s, filters_of(own, s->arena), own.n, &response) == 0) {
        JSON_EACH (response.json, group) {
            JSON_EACH (am_list_of(group.o, "alerts"), it) {
                if (!firing_has(f, am_text_of(it.o, "fingerprint")))
                    continue;
                known = true;
                muted |= !str_eq_c(am_text_of(am_object_of(it.o, "status"), "state"), "active");
            }
        }
    }
    return muted || !known;
}
