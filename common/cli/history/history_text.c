#include "common/cli/history/history_text.h"

#include "common/base/json/json_fields.h"
#include "common/base/text/short_list.h"
#include "common/cli/history/history_incident_text.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/json_labels.h"
#include "common/core/mute/global_silence_copy.h"
#include "edge/core/alerts/forward_waits.h"

#include <time.h>

#define NAMED_MAX 3         /* Maximum number of alerts listed for one notification. */
#define VALUE_BYTES_MAX 200 /* Longer label values are truncated to keep the line readable. */

struct local_time history_local_time(int64_t wall_ms)
{
    time_t t = (time_t)(wall_ms / MS_PER_S);
    struct local_time text;
    struct tm tm;

    (void)localtime_r(&t, &tm);
    (void)strftime(text.p, sizeof(text.p), "%Y-%m-%d %H:%M:%S", &tm);
    return text;
}

struct local_time history_line_time(struct json_object *line)
{
    return history_local_time(am_int_of(line, "at_ms"));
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
    struct json_object *o = am_object_of(alerts, arena_str(a, fp).p);
    struct labels l = {0};

    if (o != NULL && labels_read_json(o, a, &l))
        history_add_labels(b, l);
    else
        buf_add_fmt(b, "alert " STR_FMT, STR_ARG(fp));
}

void history_add_silence(struct buf *b, struct str id)
{
    buf_add_fmt(b, "silence " STR_FMT "%s", STR_ARG(id),
                silence_is_copy_id(id) ? " (" HISTORY_SILENCE_COPY ")" : "");
}

static void add_list(struct buf *b, struct json_object *list, int64_t n, const char *state,
                     struct json_object *alerts, struct arena *a)
{
    struct short_list named = {.out = b, .max = NAMED_MAX};

    if (n == 0)
        return;
    buf_add_fmt(b, "; %s: ", state);
    JSON_EACH (list, it) {
        if (named.n == named.max || !json_object_is_type(it.o, json_type_string))
            break;
        if (short_list_next(&named))
            history_add_alert(b, json_str(it.o), alerts, a);
    }
    short_list_add_suffix(b, (size_t)max_i64(n, 0), named.n);
}

void history_add_failure_reason(struct buf *b, struct str cause)
{
    static const char *const words[][2] = {
        {"clientError", "the request was rejected or invalid"},
        {"serverError", "the receiver returned a server error"},
        {"authError", "authentication failed"},
        {"rateLimited", "the receiver's rate limit was exceeded"},
        {"contextCanceled", "the attempt was canceled"},
        {"contextDeadlineExceeded", "the attempt timed out"}};

    for (size_t i = 0; i < ARRAY_SIZE(words); i++) {
        if (str_eq_c(cause, words[i][0])) {
            buf_add_fmt(b, "%s (%s)", words[i][1], words[i][0]);
            return;
        }
    }
    buf_add_fmt(b, "see the edge's log for the error (reason: " STR_FMT ")", STR_ARG(cause));
}

const char *history_duplicate_reason(struct str cause)
{
    static const char *const words[][2] = {
        {"lost_answer", "the receiver's response to an earlier attempt was lost"},
        {"restart", "the edge crashed while sending the notification"},
        {"peer_silent", "the edge responsible for the notification did not report sending it"},
        {"peer_slow", "the edge responsible for the notification took too long to send it"},
        {"peer_failed",
         "another edge reported a failed attempt that the receiver may have accepted"},
        {"peer_suspected", "the edge responsible for the notification was not responding"},
        {"peer_suspected_sending",
         "another edge stopped responding while sending the notification"},
        {"peer_dead", "the edge responsible for the notification was down or unreachable"},
        {"peer_dead_sending",
         "another edge crashed or became unreachable while sending the notification"}};

    for (size_t i = 0; i < ARRAY_SIZE(words); i++) {
        if (str_eq_c(cause, words[i][0]))
            return words[i][1];
    }
    return "another edge may have sent the same notification";
}

/* ---- Lines that are not about a single alert ---- */

struct line {
    struct str what, fp, to, cause, by, from, id, hash, created_by, comment, matchers,
        duplicate_cause;
    struct json_object *firing, *ended;
    int64_t firing_n, ended_n, tries, ends_at_ms, entries;
};

static void add_sent(struct buf *b, const struct line *l)
{
    if (str_eq_c(l->what, "notified_by_another")) {
        buf_add_fmt(b, STR_FMT " was notified by another edge in the cluster", STR_ARG(l->to));
        return;
    }
    if (str_eq_c(l->what, "notified")) {
        buf_add_fmt(b, STR_FMT " was notified (" STR_FMT ")", STR_ARG(l->to), STR_ARG(l->cause));
        if (l->tries > 1)
            buf_add_fmt(b, " on attempt %lld", (long long)l->tries);
    } else {
        buf_add_fmt(b, "failed to notify " STR_FMT, STR_ARG(l->to));
        if (l->tries > 1)
            buf_add_fmt(b, " after %lld attempts", (long long)l->tries);
        buf_add_str(b, STR(": "));
        history_add_failure_reason(b, l->cause);
    }
    if (l->duplicate_cause.n > 0)
        buf_add_fmt(b, "; this may be a duplicate because %s",
                    history_duplicate_reason(l->duplicate_cause));
}

static void add_skipped_notification(struct buf *b, const struct line *l)
{
    buf_add_fmt(b, STR_FMT " was not notified because %s", STR_ARG(l->to),
                str_eq_c(l->cause, "known") ? "it was notified when the alert last fired and has "
                                              "not received a resolved notification since"
                                            : "the alert resolved before its group was due");
}

static void add_forwarded(struct buf *b, const struct line *l)
{
    if (str_eq_c(l->what, "forwarded"))
        buf_add_fmt(b, "global node " STR_FMT " accepted an alert update", STR_ARG(l->to));
    else
        buf_add_fmt(b, "global node " STR_FMT " rejected an alert update (" STR_FMT ")",
                    STR_ARG(l->to), STR_ARG(l->cause));
}

static void add_rejected(struct buf *b, const struct line *l)
{
    buf_add_fmt(b, "rejected alerts from " STR_FMT ": " STR_FMT, STR_ARG(l->from),
                STR_ARG(l->cause));
}

static void add_silence(struct buf *b, const struct line *l)
{
    struct str change = str_eq_c(l->cause, "made")      ? STR("created")
                        : str_eq_c(l->cause, "changed") ? STR("updated")
                                                        : l->cause;

    history_add_silence(b, l->id);
    buf_add_fmt(b, " for " STR_FMT " was " STR_FMT, STR_ARG(l->matchers), STR_ARG(change));
    if (l->by.n > 0)
        buf_add_fmt(b, " by " STR_FMT, STR_ARG(l->by));
    if (!str_eq_c(l->cause, "expired"))
        buf_add_fmt(b, " and ends at %s", history_local_time(l->ends_at_ms).p);
    buf_add_fmt(b, " (" STR_FMT ": \"" STR_FMT "\")", STR_ARG(l->created_by), STR_ARG(l->comment));
}

static void add_configuration(struct buf *b, const struct line *l)
{
    if (str_eq_c(l->cause, "start"))
        buf_add_fmt(b, "the node started with configuration " STR_FMT, STR_ARG(l->hash));
    else if (str_eq_c(l->cause, "same"))
        buf_add_fmt(b, "configuration " STR_FMT " is still active", STR_ARG(l->hash));
    else
        buf_add_fmt(b, "configuration " STR_FMT " was loaded", STR_ARG(l->hash));
}

static void add_duty(struct buf *b, const struct line *l)
{
    if (l->to.n > 0)
        buf_add_fmt(b, "global node " STR_FMT " has paging duty for this site", STR_ARG(l->to));
    else
        buf_add_str(b, STR("no global node has paging duty for this site"));
}

static void add_dropped(struct buf *b, const struct line *l)
{
    buf_add_fmt(b, "the node could not write %ld earlier history %s", l->entries,
                l->entries == 1 ? "entry" : "entries");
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
    {"dropped", add_dropped},
};

/* ---- Alert state changes and dispatch ---- */

/* The cause of a suppression is a prefix, a colon, and then the silence ID, the fingerprint of the
 * inhibiting alert or the name of the time interval. */
static void add_muted(struct buf *b, const struct line *l, struct json_object *alerts,
                      struct arena *a)
{
    struct str name = str_sub(l->cause, str_find_char(l->cause, ':') + 1, l->cause.n);

    if (str_eq_c(l->by, "silence")) {
        buf_add_str(b, STR(" was suppressed by "));
        history_add_silence(b, name);
    } else if (str_eq_c(l->by, "inhibition")) {
        buf_add_str(b, STR(" was inhibited by "));
        history_add_alert(b, name, alerts, a);
    } else if (str_eq_c(l->cause, FORWARD_WAIT_CAUSE)) {
        buf_add_str(b, STR(" waited for its route's group_wait"));
    } else if (str_eq_c(l->by, "mute_time_interval")) {
        buf_add_fmt(b, " was muted by time interval " STR_FMT, STR_ARG(name));
    } else if (str_eq_c(l->by, "active_time_interval")) {
        buf_add_str(b, STR(" was muted because its route was outside its active time intervals"));
    } else {
        buf_add_fmt(b, " was suppressed (" STR_FMT ")", STR_ARG(l->cause));
    }
}

static void add_change(struct buf *b, const struct line *l, struct json_object *alerts,
                       struct arena *a)
{
    if (str_eq_c(l->what, "fires"))
        buf_add_str(b, STR(" started firing"));
    else if (str_eq_c(l->what, "ended"))
        buf_add_str(b, STR(" resolved"));
    else if (str_eq_c(l->what, "timed_out"))
        buf_add_str(b, STR(" resolved because its sender stopped sending it"));
    else if (str_eq_c(l->what, "muted"))
        add_muted(b, l, alerts, a);
    else if (str_eq_c(l->what, "unmuted"))
        buf_add_str(b, STR(" is no longer suppressed"));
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
                    INTO("ends_at_ms", &l.ends_at_ms), INTO("entries", &l.entries));
    for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
        if (str_eq_c(l.what, kinds[i].what)) {
            kinds[i].add(b, &l);
            add_list(b, l.firing, l.firing_n, "firing", alerts, a);
            add_list(b, l.ended, l.ended_n, "resolved", alerts, a);
            return;
        }
    }
    if (l.fp.n > 0)
        history_add_alert(b, l.fp, alerts, a);
    add_change(b, &l, alerts, a);
}
