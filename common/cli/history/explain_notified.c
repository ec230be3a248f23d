/* Explains which receivers the edges of a site notified of an alert, or why they sent no
 * notification. */
#include "common/cli/history/explain_facts.h"

#include "common/base/json/json_fields.h"
#include "common/base/text/short_list.h"
#include "common/base/vec.h"
#include "common/cli/config/label_typos.h"
#include "common/cli/history/history_text.h"
#include "common/cli/lib/time_args.h"
#include "common/core/config/am_config.h"
#include "edge/core/alerts/forward_waits.h"

#define CLOCK_MS MS_PER_MIN /* A sender's clock skew below this value is considered harmless. */
#define WAITED_MS (2 * MS_PER_S)
/* Normal delay between a group becoming due and the receiver's response. */
#define DUE_MS (5 * MS_PER_S)

/* ---- Looking up the edge's configuration ---- */

static const struct route *route_of(const struct explain_context *s, const struct firing *f)
{
    if (s->history_sources->config == NULL)
        return NULL;
    return route_match(s->history_sources->config->root, f->labels, s->arena).v[0];
}

/* Appends a duration, rounded down to whole seconds unless it is shorter than a second. */
static const char *rounded_duration(int64_t ms)
{
    return cli_duration(ms < MS_PER_S ? ms : ms - ms % MS_PER_S);
}

/* ---- Finding history lines ---- */

/* Returns whether the line is about `receiver`, or true if that is NULL. The line's "to" field
 * names an integration, such as "team/webhook[0]". */
static bool is_for(struct json_object *line, const char *receiver)
{
    struct str to = am_text_of(line, "to"), name = str_from(receiver);

    return receiver == NULL || (str_starts(to, name) && (to.n == name.n || to.p[name.n] == '/'));
}

static struct json_object *find(const struct explain_context *s, const struct firing *f,
                                const char *what, bool first)
{
    struct json_object *found = NULL;

    VEC_EACH (&f->lines, struct json_object *const, line) {
        if (!line_is(*line, what) || !is_for(*line, s->receiver) ||
            !line_lists_alert(f, *line, "alerts"))
            continue;
        found = *line;
        if (!first)
            break;
    }
    return found;
}

static void add_node(const struct explain_context *s, struct json_object *line, struct buf *b)
{
    size_t edges = 0;

    VEC_EACH (&s->history_sources->all, const struct history_source, w)
        edges += !w->global;
    if (edges > 1)
        buf_add_fmt(b, " by " STR_FMT, STR_ARG(am_text_of(line, "node")));
}

/* ---- Muted alerts ---- */

/* Looks up the silence in the history, or else fetches it from the edge into *response. Returns
 * NULL if it is not found. */
static struct json_object *find_silence(const struct explain_context *s, struct str id,
                                        struct cli_response *response)
{
    JSON_EACH (s->history->lines, it) {
        if (line_is(it.o, "silence") && str_eq(am_text_of(it.o, "id"), id))
            return it.o;
    }
    return explain_get_silence(s, id, response);
}

static void add_silence(const struct explain_context *s, struct str id, struct buf *b)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    struct json_object *silence = find_silence(s, id, &response);
    struct str by = am_text_of(silence, "created_by"), comment = am_text_of(silence, "comment");

    if (by.n == 0)
        by = am_text_of(silence, "createdBy");
    add_silence_name(b, id, by, comment);
}

/* Returns the time when the inhibiting alert resolved, or 0 if it is still firing or the time is
 * unknown. */
static int64_t resolved_time_of(const struct explain_context *s, struct str fp, int64_t since_ms)
{
    struct history_request q = {.limit = 50, .since_wall_ms = since_ms};
    struct merged_history history = {0};
    struct labels l = {0};
    int64_t resolved_ms = 0;

    if (!explain_labels_of(s, fp, &l))
        return 0;
    q.filters = filters_of(l, s->arena);
    q.filters_n = l.n;
    if (history_sources_query(s->history_sources, &q, &history, NULL) == 0) {
        JSON_EACH (history.lines, it) {
            if (line_is(it.o, "fires"))
                break;
            if (line_is(it.o, "ended") || line_is(it.o, "timed_out"))
                resolved_ms = am_int_of(it.o, "at_ms");
        }
    }
    merged_history_clear(&history);
    return resolved_ms;
}

/* Appends a hint about when the next notification is due, based on the route's intervals. */
static void add_next_notification(const struct explain_context *s, const struct firing *f,
                                  struct buf *hint)
{
    const struct route *r = route_of(s, f);
    bool again =
        find(s, f, "notified", false) != NULL || find(s, f, "notified_by_another", false) != NULL;

    if (f->resolved_ms != 0 || r == NULL)
        return;
    if (again)
        buf_add_fmt(hint, "The notification will be repeated as usual (repeat_interval is %s).",
                    cli_duration(r->repeat_interval_ms));
    else
        buf_add_fmt(hint,
                    "A notification will be sent the next time the alert's group is due "
                    "(group_interval is %s).",
                    cli_duration(r->group_interval_ms));
}

/* Appends the start of a sentence about a suppression, such as "The alert has been inhibited since
 * 03:01" or, if `past` is set, "The alert was inhibited starting at 03:01". */
static void add_suppressed_since(struct json_object *line, const char *verb, bool past,
                                 struct buf *b)
{
    if (am_int_of(line, "at_ms") == 0)
        buf_add_fmt(b, past ? "The alert was %s" : "The alert is %s", verb);
    else
        buf_add_fmt(b, past ? "The alert was %s starting at %s" : "The alert has been %s since %s",
                    verb, history_line_time(line).p);
}

/* Returns whether the inhibiting alert has resolved. */
static bool add_inhibition(const struct explain_context *s, struct json_object *line, struct str fp,
                           bool past, struct buf *b)
{
    int64_t resolved_ms = resolved_time_of(s, fp, am_int_of(line, "at_ms"));

    add_suppressed_since(line, "inhibited", past || resolved_ms != 0, b);
    buf_add_str(b, STR(" by "));
    history_add_alert(b, fp, s->history->alerts, s->arena);
    if (resolved_ms != 0)
        buf_add_fmt(b, ", which resolved at %s", history_local_time(resolved_ms).p);
    return resolved_ms != 0;
}

/* A global node records when a suppression ends. An edge records only when it starts, so this
 * function asks the edge whether it is still active. */
static bool has_mute_ended(const struct explain_context *s, const struct firing *f,
                           struct json_object *line)
{
    struct json_object *unmuted = firing_last(f, "unmuted");

    if (str_starts(am_text_of(line, "node"), STR("edge ")))
        return !explain_is_muted(s, f);
    return unmuted != NULL && am_int_of(unmuted, "at_ms") >= am_int_of(line, "at_ms");
}

void explain_mute(const struct explain_context *s, const struct firing *f, struct json_object *line,
                  struct buf *b, struct buf *hint)
{
    struct str cause = am_text_of(line, "cause"), by = am_text_of(line, "by");
    struct str what = str_sub(cause, str_find_char(cause, ':') + 1, cause.n);
    bool ended = has_mute_ended(s, f, line);
    bool past = ended || f->resolved_ms != 0, inhibitor_resolved = false;

    if (str_eq_c(by, "silence")) {
        add_suppressed_since(line, "suppressed", past, b);
        buf_add_str(b, STR(" by "));
        add_silence(s, what, b);
        if (!past)
            explain_silence_end(s, what, hint);
    } else if (str_eq_c(by, "inhibition")) {
        inhibitor_resolved = add_inhibition(s, line, what, past, b);
    } else if (str_eq_c(cause, FORWARD_WAIT_CAUSE)) {
        add_suppressed_since(line, "muted", past, b);
        buf_add_str(b, STR(" for its route's group_wait"));
    } else if (str_eq_c(by, "active_time_interval")) {
        add_suppressed_since(line, "muted", past, b);
        buf_add_str(
            b, STR(" because its route only sends notifications during its active_time_intervals"));
    } else {
        add_suppressed_since(line, "muted", past, b);
        buf_add_fmt(b, " by time interval " STR_FMT, STR_ARG(what));
    }
    buf_add_str(b, ended ? STR(". It is no longer suppressed.") : STR("."));
    if (ended || inhibitor_resolved)
        add_next_notification(s, f, hint);
}

/* ---- Alerts that were notified ---- */

/* Mentions the other alerts in the same notification, because this alert's name may not have
 * appeared in the first line of the message. */
static void add_others(const struct explain_context *s, const struct firing *f,
                       struct json_object *line, struct buf *b)
{
    int64_t n = am_int_of(line, "alerts_n");

    if (n < 2)
        return;
    JSON_EACH (am_list_of(line, "alerts"), it) {
        struct str fp = json_str(it.o);

        if (firing_has(f, fp))
            continue;
        buf_add_str(b, STR(" The same notification included "));
        history_add_alert(b, fp, s->history->alerts, s->arena);
        short_list_add_suffix(b, (size_t)n, 2);
        buf_add_char(b, '.');
        return;
    }
}

/* Appends the reason for the notification and the setting that determined its time, such as "
 * (first notification; group_wait is 30s)". */
static void add_reason(const struct explain_context *s, const struct firing *f,
                       struct json_object *line, struct buf *b)
{
    struct str cause = am_text_of(line, "cause");
    const struct route *r = route_of(s, f);

    buf_add_fmt(b, " (" STR_FMT, STR_ARG(cause));
    if (r != NULL && str_eq_c(cause, "first notification"))
        buf_add_fmt(b, "; group_wait is %s", cli_duration(r->group_wait_ms));
    else if (r != NULL && str_eq_c(cause, "new alerts added"))
        buf_add_fmt(b, " to an existing group; group_interval is %s",
                    cli_duration(r->group_interval_ms));
    else if (r != NULL && str_eq_c(cause, "repeat interval elapsed"))
        buf_add_fmt(b, "; repeat_interval is %s", cli_duration(r->repeat_interval_ms));
    buf_add_char(b, ')');
}

/* Appends how long after the alert fired the notification was due, and how long the edge then
 * waited for its peers. */
static void add_timing(const struct firing *f, struct json_object *line, struct buf *b)
{
    int64_t due_ms = am_int_of(line, "flushed_at_ms"), turn_ms = am_int_of(line, "begun_at_ms");
    int64_t delay_ms = (due_ms != 0 ? due_ms : am_int_of(line, "at_ms")) - f->begun_ms;

    if (f->begun_ms != 0 && delay_ms >= 0)
        buf_add_fmt(b, " The notification was due %s after the alert fired.",
                    rounded_duration(delay_ms));
    if (turn_ms - due_ms >= WAITED_MS && due_ms != 0)
        buf_add_fmt(
            b, " It was delayed by %s because this edge first waited for another edge to send it.",
            cli_duration(turn_ms - due_ms));
}

/* Appends the integration that could not be notified, and the reason. */
static void add_failure(struct json_object *line, struct buf *b)
{
    buf_add_fmt(b, "The notification to " STR_FMT " failed: ", STR_ARG(am_text_of(line, "to")));
    history_add_failure_reason(b, am_text_of(line, "cause"));
    buf_add_char(b, '.');
}

static void add_notified(const struct explain_context *s, const struct firing *f,
                         struct json_object *line, struct json_object *failed, struct buf *b)
{
    if (failed != NULL && !str_eq(am_text_of(failed, "to"), am_text_of(line, "to"))) {
        add_failure(failed, b);
        buf_add_char(b, ' ');
    }
    buf_add_fmt(b, "%s was notified at %s", am_text_of(line, "to").p, history_line_time(line).p);
    add_node(s, line, b);
    add_reason(s, f, line, b);
    buf_add_char(b, '.');
    add_timing(f, line, b);
    add_others(s, f, line, b);
    if (am_text_of(line, "maybe_twice").n > 0)
        buf_add_fmt(b, " It may be a duplicate because %s.",
                    history_duplicate_reason(am_text_of(line, "maybe_twice")));
}

/* Suggests a likely typo if a label of the alert differs by one letter from a label in the
 * routes. */
static void add_typo_hint(const struct explain_context *s, const struct firing *f, struct buf *b)
{
    struct buf hints CLEARED = BUF_EMPTY;

    if (s->history_sources->config == NULL)
        return;
    label_hints_add_typos(&hints, s->history_sources->config, f->labels);
    if (hints.n > 0)
        buf_add_fmt(b, " Check the labels for a typo: " STR_FMT,
                    STR_ARG(str_sub(buf_str(&hints), 0, str_find_char(buf_str(&hints), '\n'))));
}

/* ---- Alerts that were not notified ---- */

/* Finds the route to `receiver` with the fewest failing matchers, including those of its parent
 * routes, and writes these matchers to `ret`. `above` and `above_text` are the number and the text
 * of the parents' failing matchers, and `best` is the lowest count so far. Returns the new lowest
 * count. */
static size_t find_mismatch(const struct route *r, const char *receiver, struct labels l,
                            size_t above, struct str above_text, size_t best, struct buf *ret)
{
    struct buf b CLEARED = BUF_EMPTY;
    size_t n = above;

    buf_add_str(&b, above_text);
    for (size_t i = 0; i < r->matchers.n; i++) {
        if (matcher_matches(&r->matchers.v[i], l))
            continue;
        buf_add_str(&b, b.n > 0 ? STR(", ") : STR_EMPTY);
        matcher_add_text(&b, &r->matchers.v[i]);
        if (labels_get(l, r->matchers.v[i].name).n > 0)
            buf_add_fmt(&b, " (the alert has " STR_FMT "=\"" STR_FMT "\")",
                        STR_ARG(r->matchers.v[i].name),
                        STR_ARG(labels_get(l, r->matchers.v[i].name)));
        else
            buf_add_fmt(&b, " (the alert has no " STR_FMT " label)",
                        STR_ARG(r->matchers.v[i].name));
        n++;
    }
    if (str_eq_c(r->receiver->name, receiver) && n > 0 && n < best) {
        best = n;
        buf_reset(ret);
        buf_add_str(ret, buf_str(&b));
    }
    for (size_t i = 0; i < r->children_n; i++)
        best = find_mismatch(r->children[i], receiver, l, n, buf_str(&b), best, ret);
    return best;
}

/* Returns the first route to `receiver` whose matchers, and those of its parent routes, all match
 * the labels. Returns NULL if there is none. */
static const struct route *find_matching_route(const struct route *r, const char *receiver,
                                               struct labels l)
{
    const struct route *found = NULL;

    if (!matchers_match(&r->matchers, l))
        return NULL;
    if (str_eq_c(r->receiver->name, receiver))
        return r;
    for (size_t i = 0; i < r->children_n && found == NULL; i++)
        found = find_matching_route(r->children[i], receiver, l);
    return found;
}

/* Returns the route that ends the routing before `r` is tried, or NULL if the alert reaches `r`. It
 * is an earlier sibling of `r` or of one of its parent routes. */
static const struct route *find_earlier_route(const struct route *r, struct labels l)
{
    const struct route *found;

    if (r->parent == NULL)
        return NULL;
    found = find_earlier_route(r->parent, l);
    for (size_t i = 0; i < r->child_index && found == NULL; i++) {
        const struct route *sibling = r->parent->children[i];

        if (!sibling->continue_matching && matchers_match(&sibling->matchers, l))
            found = sibling;
    }
    return found;
}

/* Appends a phrase such as: the child route {env="prod"}. */
static void add_route(const struct route *r, const char *article, const char *kind, struct buf *b)
{
    if (r->matchers.n == 0) {
        buf_add_fmt(b, "%s %s route without matchers", article, kind);
        return;
    }
    buf_add_fmt(b, "the %s route ", kind);
    matchers_add_text(b, &r->matchers);
}

/* Appends why route `r` does not handle the alert even though its matchers match. */
static void add_competing_route(const struct route *r, struct labels l, struct buf *b)
{
    const struct route *earlier = find_earlier_route(r, l);

    if (earlier != NULL) {
        add_route(earlier, "an", "earlier", b);
        buf_add_str(b, STR(" matches the alert and does not set \"continue: true\""));
        return;
    }
    for (size_t i = 0; i < r->children_n; i++) {
        if (matchers_match(&r->children[i]->matchers, l)) {
            buf_add_str(b, STR("its route passes the alert to "));
            add_route(r->children[i], "a", "child", b);
            return;
        }
    }
}

/* Returns true and appends the reason if the alert is not routed to the receiver given by
 * --receiver. */
static bool is_not_routed(const struct explain_context *s, const struct firing *f, struct buf *b)
{
    const struct am_config *c = s->history_sources->config;
    struct buf why CLEARED = BUF_EMPTY;
    const struct route *matching;
    struct route_list routes;

    if (s->receiver == NULL || c == NULL)
        return false;
    routes = route_match(c->root, f->labels, s->arena);
    for (size_t i = 0; i < routes.n; i++) {
        if (str_eq_c(routes.v[i]->receiver->name, s->receiver))
            return false;
    }
    buf_add_fmt(b, "%s was not notified because ", s->receiver);
    matching = find_matching_route(c->root, s->receiver, f->labels);
    if (matching != NULL)
        add_competing_route(matching, f->labels, b);
    else if (find_mismatch(c->root, s->receiver, f->labels, 0, STR_EMPTY, SIZE_MAX, &why) <
             SIZE_MAX)
        buf_add_fmt(b, "its route requires " STR_FMT, STR_ARG(buf_str(&why)));
    else
        buf_add_str(b, STR("no route on this edge sends the alert to it"));
    buf_add_fmt(b, ". The alert is routed to " STR_FMT " instead.",
                STR_ARG(routes.v[0]->receiver->name));
    return true;
}

/* If the alert was forwarded, the global tier may have paged someone, so the sentence is limited to
 * the site's receivers. */
static void add_not_notified_prefix(const struct explain_context *s, const struct firing *f,
                                    struct buf *b)
{
    if (s->receiver != NULL)
        buf_add_fmt(b, "%s was not notified. ", s->receiver);
    else if (f->incident.n > 0 || firing_last(f, "forwarded") != NULL)
        buf_add_str(b, STR("The site's own receivers were not notified. "));
    else
        buf_add_str(b, STR("No one was notified. "));
}

static void add_resolved_on_arrival(const struct firing *f, struct buf *b)
{
    int64_t late_ms = f->resolved_ms - f->ends_ms;

    buf_add_fmt(
        b, "The alert was already resolved when it arrived, because its endsAt was %s in the past.",
        cli_duration(late_ms - late_ms % MS_PER_S));
    if (late_ms >= CLOCK_MS)
        buf_add_str(
            b, STR(" Either the sender's clock is behind, or the alert was delayed in transit."));
}

/* Looks for the last notification that the alert's group sent within one group_interval before the
 * alert fired. Returns its time and appends its integration to `to`, or returns 0 if there is
 * none. */
static int64_t find_earlier_group_notification(const struct explain_context *s,
                                               const struct firing *f, const struct route *r,
                                               struct buf *to)
{
    struct history_request q = {.limit = 1000, .until_wall_ms = f->begun_ms};
    struct labels of = route_group_labels(r, f->labels, s->arena);
    struct merged_history history = {0};
    struct buf key CLEARED = BUF_EMPTY;
    int64_t at_ms = 0;

    route_add_group_key(&key, r, of);
    q.filters = filters_of(of, s->arena);
    q.filters_n = of.n;
    q.since_wall_ms = f->begun_ms - r->group_interval_ms;
    if (history_sources_query(s->history_sources, &q, &history, NULL) == 0) {
        JSON_EACH (history.lines, it) {
            if (at_ms != 0 || !line_is(it.o, "notified") ||
                !str_eq(am_text_of(it.o, "group"), buf_str(&key)))
                continue;
            at_ms = am_int_of(it.o, "at_ms");
            buf_add_str(to, am_text_of(it.o, "to"));
        }
    }
    merged_history_clear(&history);
    return at_ms;
}

/* Reports that the group was due but no result is recorded. This does not prove that no
 * notification was sent. */
static void add_overdue(const struct explain_context *s, const struct route *r, int64_t due_ms,
                        struct buf *b)
{
    buf_reset(b);
    buf_add_fmt(
        b,
        "No notification is recorded, although the alert's group was due at %s. Either " STR_FMT
        " has not accepted the notification yet, or the history is incomplete.",
        history_local_time(due_ms).p,
        STR_ARG(s->receiver != NULL ? str_from(s->receiver) : r->receiver->name));
}

/* Explains a missing notification by its timing. The alert was already resolved when it arrived,
 * resolved before its group was due, is still waiting for its group, or is overdue. */
static void add_waiting(const struct explain_context *s, const struct firing *f, struct buf *b,
                        struct buf *hint)
{
    const struct route *r = route_of(s, f);
    int64_t until_ms = f->resolved_ms != 0 ? f->resolved_ms : s->at_ms, joined_ms = 0,
            due_ms = INT64_MAX;
    struct buf to CLEARED = BUF_EMPTY;

    if (f->resolved_ms != 0 && f->begun_ms == 0) {
        add_resolved_on_arrival(f, b);
        return;
    }
    if (r != NULL) {
        joined_ms = find_earlier_group_notification(s, f, r, &to);
        due_ms = joined_ms != 0 ? joined_ms + r->group_interval_ms : f->begun_ms + r->group_wait_ms;
    }
    if (until_ms > due_ms && until_ms - due_ms > DUE_MS) {
        add_overdue(s, r, due_ms, b);
        return;
    }
    if (f->resolved_ms != 0) {
        buf_add_fmt(b, "The alert resolved after %s, before its group was due",
                    rounded_duration(f->resolved_ms - f->begun_ms));
        if (r != NULL)
            buf_add_str(hint, STR("To control whether short-lived alerts are sent, adjust \"for\" "
                                  "in the alerting rule or group_wait in the route."));
    } else if (joined_ms != 0) {
        buf_add_fmt(b,
                    "The alert joined a group that was already sent to %s at %s, so it is waiting "
                    "for the group's next notification",
                    to.p, history_local_time(joined_ms).p);
    } else {
        buf_add_str(b, STR("The alert's group is not due yet"));
    }
    if (r != NULL)
        buf_add_fmt(b, " (%s is %s)", joined_ms != 0 ? "group_interval" : "group_wait",
                    cli_duration(joined_ms != 0 ? r->group_interval_ms : r->group_wait_ms));
    buf_add_char(b, '.');
}

/* Returns true and appends the reason if the alert only goes to receivers without integrations,
 * such as the common "null" receiver. */
static bool has_no_integrations(const struct explain_context *s, const struct firing *f,
                                struct buf *b)
{
    const struct am_config *c = s->history_sources->config;
    struct route_list routes = {0};

    if (c != NULL)
        routes = route_match(c->root, f->labels, s->arena);
    for (size_t i = 0; i < routes.n; i++) {
        if (routes.v[i]->receiver->n > 0 &&
            (s->receiver == NULL || str_eq_c(routes.v[i]->receiver->name, s->receiver)))
            return false;
    }
    if (routes.n > 0)
        buf_add_fmt(
            b, "The alert is routed to receiver " STR_FMT ", which has no integrations.",
            STR_ARG(s->receiver != NULL ? str_from(s->receiver) : routes.v[0]->receiver->name));
    return routes.n > 0;
}

/* Returns whether the history has the end of the firing but has lost its start. The alert must have
 * fired here if it timed out or a resolved notification was sent. */
static bool is_start_lost(const struct firing *f)
{
    bool had_fired = f->timed_out;

    VEC_EACH (&f->lines, struct json_object *const, line)
        had_fired |= line_is(*line, "notified") && line_lists_alert(f, *line, "ended");
    return had_fired && f->resolved_ms != 0 && f->begun_ms == 0;
}

static void add_notified_by_peer(const struct explain_context *s, struct json_object *line,
                                 struct buf *b)
{
    buf_add_fmt(b, "%s was notified by another edge in the cluster at %s.",
                am_text_of(line, "to").p, history_line_time(line).p);
    VEC_EACH (&s->history_sources->all, const struct history_source, w) {
        if (!w->global && w->unavailable_reason.n > 0) {
            buf_add_fmt(b, " Details are unavailable because " STR_FMT " could not be queried.",
                        STR_ARG(w->name));
            break;
        }
    }
}

/* Returns the line of the last suppression, or NULL if it explains no missing notification. */
static struct json_object *find_mute(const struct explain_context *s, const struct firing *f)
{
    struct buf reason CLEARED = BUF_EMPTY;

    VEC_EACH (&f->lines, struct json_object *const, line) {
        /* The wait of a forwarded alert delays only its page. */
        if (!line_is(*line, "muted") || str_eq_c(am_text_of(*line, "cause"), FORWARD_WAIT_CAUSE))
            continue;
        return has_no_integrations(s, f, &reason) && has_mute_ended(s, f, *line) ? NULL : *line;
    }
    return NULL;
}

bool explain_notified(const struct explain_context *s, const struct firing *f, struct buf *b,
                      struct buf *hint)
{
    struct json_object *notified = find(s, f, "notified", false), *muted = find_mute(s, f);
    struct json_object *failed = find(s, f, "not_notified", false);
    struct json_object *by_peer = find(s, f, "notified_by_another", false);
    struct json_object *known = find(s, f, "no_notification", false);
    struct json_object *rejected = firing_last(f, "refused");

    if (notified == NULL && s->receiver != NULL && f->incident.n > 0 &&
        !explain_edge_has_receiver(s, s->receiver))
        return false; /* The receiver belongs to the global tier. */
    if (!firing_has_edge_line(f))
        return false;
    if (notified == NULL && is_not_routed(s, f, b))
        return true;
    if (muted != NULL &&
        (notified == NULL || am_int_of(muted, "at_ms") > am_int_of(notified, "at_ms")) &&
        (by_peer == NULL || am_int_of(muted, "at_ms") > am_int_of(by_peer, "at_ms"))) {
        if (notified != NULL || by_peer != NULL)
            buf_add_str(b, STR("No further notifications were sent. "));
        else
            add_not_notified_prefix(s, f, b);
        explain_mute(s, f, muted, b, hint);
        return true;
    }
    if (notified != NULL) {
        add_notified(s, f, notified, failed, b);
        add_typo_hint(s, f, b);
        return true;
    }
    if (by_peer != NULL) {
        add_notified_by_peer(s, by_peer, b);
        return true;
    }
    if (known != NULL && str_eq_c(am_text_of(known, "cause"), "known")) {
        buf_add_fmt(b,
                    STR_FMT " was not notified again because it was notified when the alert last "
                            "fired and has not received a resolved notification since.",
                    STR_ARG(am_text_of(known, "to")));
        return true;
    }
    if (failed == NULL && is_start_lost(f)) {
        buf_add_str(b, STR("Cannot determine who was notified because the history only goes back "
                           "to when the alert resolved."));
        return true;
    }
    add_not_notified_prefix(s, f, b);
    if (failed != NULL)
        add_failure(failed, b);
    else if (rejected != NULL && f->begun_ms == 0 && f->resolved_ms == 0)
        buf_add_fmt(b, "The edge rejected the alert: " STR_FMT ".",
                    STR_ARG(am_text_of(rejected, "cause")));
    else if (!has_no_integrations(s, f, b))
        add_waiting(s, f, b, hint);
    return true;
}
