#include "common/cli/history/history_text.h"

#include "common/base/json/json_fields.h"
#include "common/cli/history/history_incident_text.h"
#include "common/core/model/labels_json.h"

#include <time.h>

#define NAMED_MAX 3         /* Maximum number of alerts listed for one notification. */
#define VALUE_BYTES_MAX 200 /* Longer label values are truncated to keep the line readable. */

void history_add_local_time(struct buf *b, int64_t wall_ms)
{
    time_t t = (time_t)(wall_ms / MS_PER_S);
    struct tm tm;
    char text[32];

    (void)localtime_r(&t, &tm);
    (void)strftime(text, sizeof(text), "%Y-%m-%d %H:%M:%S", &tm);
    buf_add_str(b, str_from(text));
}

void history_add_time(struct buf *b, struct json_object *line)
{
    int64_t at_ms = 0;

    (void)!json_get_i64(line, "at_ms", &at_ms, NULL);
    history_add_local_time(b, at_ms);
    buf_add_str(b, STR("  "));
}

void history_add_labels(struct buf *b, struct labels l)
{
    size_t n = 0;

    buf_add_str(b, labels_get(l, STR("alertname")));
    LABELS_EACH (&l, it) {
        bool truncated = it->value.n > VALUE_BYTES_MAX;

        if (str_eq_c(it->name, "alertname"))
            continue;
        buf_add_fmt(b, "%s" STR_FMT "=\"" STR_FMT "%s\"", n++ == 0 ? "{" : ",", STR_ARG(it->name),
                    STR_ARG(str_sub(it->value, 0, VALUE_BYTES_MAX)), truncated ? "…" : "");
    }
    if (n > 0)
        buf_add_char(b, '}');
}

void history_add_alert(struct buf *b, struct str fp, struct json_object *alerts, struct arena *a)
{
    struct json_object *o = NULL;
    struct labels l = {0};

    if (alerts == NULL ||
        !json_object_object_get_ex(alerts, arena_fmt(a, STR_FMT, STR_ARG(fp)).p, &o) ||
        labels_read_json(o, a, &l, NULL) < 0) {
        buf_add_fmt(b, "alert " STR_FMT, STR_ARG(fp));
        return;
    }
    history_add_labels(b, l);
}

static void add_list(struct buf *b, struct json_object *list, int64_t n, const char *state,
                     struct json_object *alerts, struct arena *a)
{
    int64_t named = 0;

    if (n == 0)
        return;
    buf_add_fmt(b, "; %s: ", state);
    JSON_EACH (list, it) {
        if (named == NAMED_MAX || !json_object_is_type(it.o, json_type_string))
            break;
        if (named++ > 0)
            buf_add_str(b, STR(", "));
        history_add_alert(b, json_str(it.o), alerts, a);
    }
    if (n > named)
        buf_add_fmt(b, " and %lld more", (long long)(n - named));
}

static const char *muted_by(struct str by)
{
    static const char *const words[][2] = {
        {"inhibition", "inhibited by another alert"},
        {"silence", "silenced"},
        {"mute_time_interval", "muted by a time interval"},
        {"active_time_interval", "outside the route's active time intervals"}};

    for (size_t i = 0; i < ARRAY_SIZE(words); i++) {
        if (str_eq_c(by, words[i][0]))
            return words[i][1];
    }
    return "muted";
}

const char *history_duplicate_reason(struct str cause)
{
    static const char *const words[][2] = {
        {"lost_answer", "the receiver's answer was lost"},
        {"restart", "the edge had crashed while it sent"},
        {"peer_silent", "the edge whose turn it was said nothing"},
        {"peer_slow", "the edge whose turn it was took too long"},
        {"peer_failed", "another edge had failed to send it"},
        {"peer_suspected", "the edge whose turn it was could not be reached"},
        {"peer_suspected_sending", "the edge that was sending could not be reached any more"},
        {"peer_dead", "the edge whose turn it was had crashed or was cut off"},
        {"peer_dead_sending", "the edge that was sending had crashed or was cut off"}};

    for (size_t i = 0; i < ARRAY_SIZE(words); i++) {
        if (str_eq_c(cause, words[i][0]))
            return words[i][1];
    }
    return "another edge may have sent it";
}

/* ---- Lines that are not about a single alert ---- */

struct line {
    struct str what, fp, to, cause, by, from, id, hash, created_by, comment, matchers,
        duplicate_cause;
    struct json_object *firing, *ended;
    int64_t firing_n, ended_n, tries, ends_at_ms;
};

static void add_sent(struct buf *b, const struct line *l)
{
    if (str_eq_c(l->what, "notified_by_another")) {
        buf_add_fmt(b, STR_FMT " notified by another edge of the cluster", STR_ARG(l->to));
        return;
    }
    buf_add_fmt(b, STR_FMT " %s (" STR_FMT ")", STR_ARG(l->to),
                str_eq_c(l->what, "notified") ? "notified" : "NOT notified, given up",
                STR_ARG(l->cause));
    if (l->tries > 1)
        buf_add_fmt(b, ", attempt %lld", (long long)l->tries);
    if (l->duplicate_cause.n > 0)
        buf_add_fmt(b, ", perhaps a second time: %s", history_duplicate_reason(l->duplicate_cause));
}

static void add_skipped_notification(struct buf *b, const struct line *l)
{
    buf_add_fmt(b, STR_FMT " is not notified: %s", STR_ARG(l->to),
                str_eq_c(l->cause, "known") ? "it knows, and has heard of no end since"
                                            : "it had ended before its group was due");
}

static void add_forwarded(struct buf *b, const struct line *l)
{
    if (str_eq_c(l->what, "forwarded"))
        buf_add_fmt(b, "global node " STR_FMT " has taken it in", STR_ARG(l->to));
    else
        buf_add_fmt(b, "global node " STR_FMT " does NOT take it (" STR_FMT ")", STR_ARG(l->to),
                    STR_ARG(l->cause));
}

static void add_rejected(struct buf *b, const struct line *l)
{
    buf_add_fmt(b, "REFUSED from " STR_FMT ": " STR_FMT, STR_ARG(l->from), STR_ARG(l->cause));
}

static void add_silence(struct buf *b, const struct line *l)
{
    buf_add_fmt(b, "silence " STR_FMT " of " STR_FMT " (\"" STR_FMT "\") for " STR_FMT " " STR_FMT,
                STR_ARG(l->id), STR_ARG(l->created_by), STR_ARG(l->comment), STR_ARG(l->matchers),
                STR_ARG(l->cause));
    if (l->by.n > 0)
        buf_add_fmt(b, " by " STR_FMT, STR_ARG(l->by));
    if (!str_eq_c(l->cause, "expired")) {
        buf_add_str(b, STR(", until "));
        history_add_local_time(b, l->ends_at_ms);
    }
}

static void add_configuration(struct buf *b, const struct line *l)
{
    buf_add_fmt(b, "configuration " STR_FMT " is %sin force", STR_ARG(l->hash),
                str_eq_c(l->cause, "same") ? "still " : "");
    if (str_eq_c(l->cause, "start"))
        buf_add_str(b, STR(": the edge has started"));
}

static void add_duty(struct buf *b, const struct line *l)
{
    if (l->to.n > 0)
        buf_add_fmt(b, "global node " STR_FMT " pages for this site", STR_ARG(l->to));
    else
        buf_add_str(b, STR("no global node pages for this site"));
}

static const struct {
    const char *what;
    void (*add)(struct buf *b, const struct line *l);
} kinds[] = {
    {"notified", add_sent},
    {"not_notified", add_sent},
    {"notified_by_another", add_sent},
    {"no_notification", add_skipped_notification},
    {"forwarded", add_forwarded},
    {"not_forwarded", add_forwarded},
    {"refused", add_rejected},
    {"silence", add_silence},
    {"configuration", add_configuration},
    {"duty", add_duty},
};

/* ---- Alert state changes and dispatch ---- */

static void add_change(struct buf *b, const struct line *l)
{
    if (str_eq_c(l->what, "fires"))
        buf_add_str(b, STR(" fires"));
    else if (str_eq_c(l->what, "ended"))
        buf_add_str(b, STR(" has ended"));
    else if (str_eq_c(l->what, "timed_out"))
        buf_add_str(b, STR(" has ended: its source no longer repeated it"));
    else if (str_eq_c(l->what, "muted"))
        buf_add_fmt(b, " is not sent: %s (" STR_FMT ")", muted_by(l->by), STR_ARG(l->cause));
    else
        buf_add_fmt(b, " " STR_FMT, STR_ARG(l->what));
}

void history_add_text(struct buf *b, struct json_object *line, struct json_object *alerts,
                      struct arena *a)
{
    struct line l = {0};

    if (history_add_incident(b, line))
        return;
    (void)!JSON_GET(line, NULL, INTO("what", &l.what), INTO("fp", &l.fp), INTO("to", &l.to),
                    INTO("cause", &l.cause), INTO("by", &l.by), INTO("from", &l.from),
                    INTO("id", &l.id), INTO("hash", &l.hash), INTO("created_by", &l.created_by),
                    INTO("comment", &l.comment), INTO("matchers", &l.matchers),
                    INTO("maybe_twice", &l.duplicate_cause), INTO_ARRAY("alerts", &l.firing),
                    INTO_ARRAY("ended", &l.ended), INTO("alerts_n", &l.firing_n),
                    INTO("ended_n", &l.ended_n), INTO("tries", &l.tries),
                    INTO("ends_at_ms", &l.ends_at_ms));
    for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
        if (str_eq_c(l.what, kinds[i].what)) {
            kinds[i].add(b, &l);
            add_list(b, l.firing, l.firing_n, "fires", alerts, a);
            add_list(b, l.ended, l.ended_n, "over", alerts, a);
            return;
        }
    }
    if (l.fp.n > 0)
        history_add_alert(b, l.fp, alerts, a);
    add_change(b, &l);
}
