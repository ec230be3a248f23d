/* Explains who the global tier paged for an alert's incident, or why it did not page or stopped
 * paging. */
#include "common/base/text/search.h"
#include "common/cli/history/explain_facts.h"

#include "common/base/json/json.h"
#include "common/base/text/time_text.h"
#include "common/base/vec.h"
#include "common/cli/history/history_incident_text.h"
#include "common/cli/history/history_text.h"
#include "common/cli/lib/human_output.h"
#include "common/cli/lib/time_args.h"

#define SHORT_ID_N 8
/* A longer delay from the site's edges to the global tier is reported as late. */
#define LATE_MS MS_PER_MIN

/* Returns the target of a page, such as "pager" or "ann/sms", by removing the integration from a
 * name like "ann/sms/webhook[0]". */
static struct str target_of(struct json_object *line)
{
    struct str to = am_text_of(line, "to");
    size_t n = to.n;

    while (n > 0 && to.p[n - 1] != '/')
        n--;
    return n > 1 && str_ends(to, STR("]")) ? str_sub(to, 0, n - 1) : to;
}

static bool is_for(const struct explain_context *s, struct json_object *line)
{
    struct str target = target_of(line), user = am_text_of(line, "user");

    if (s->user != NULL)
        return str_eq_c(user, s->user);
    if (user.n > 0)
        target = str_sub(target, user.n + 1, target.n);
    return s->receiver == NULL || str_eq_c(target, s->receiver);
}

static struct json_object *find(const struct explain_context *s, const struct firing *f,
                                const char *what, size_t *ret_n)
{
    struct json_object *newest = NULL;

    *ret_n = 0;
    VEC_EACH (&f->lines, struct json_object *const, line) {
        if (!line_is(*line, what) || !is_for(s, *line))
            continue;
        if (newest == NULL)
            newest = *line;
        ++*ret_n;
    }
    return newest;
}

/* Returns the newest line of type `what` that is not newer than `line`, or NULL. */
static struct json_object *find_earlier_line(const struct firing *f, struct json_object *line,
                                             const char *what)
{
    bool passed = false;

    VEC_EACH (&f->lines, struct json_object *const, l) {
        passed |= *l == line;
        if (passed && line_is(*l, what))
            return *l;
    }
    return NULL;
}

/* Appends the escalation step that caused the page, and the user who escalated manually if there
 * was one. */
static void add_step(const struct firing *f, struct json_object *line, struct buf *b)
{
    struct json_object *step = find_earlier_line(f, line, "step"),
                       *action = find_earlier_line(f, line, "escalated");

    if (step == NULL)
        return;
    buf_add_fmt(b, " (" STR_FMT ")", STR_ARG(am_text_of(step, "cause")));
    if (action != NULL && am_int_of(action, "at_ms") >= am_int_of(step, "at_ms") - MS_PER_S)
        buf_add_fmt(b, " because " STR_FMT " escalated the incident",
                    STR_ARG(am_text_of(action, "user")));
}

/* Appends the user who reassigned the incident to its current team. Appends nothing if a
 * configuration change moved the incident. */
static void add_reassigner(const struct firing *f, struct json_object *line, struct buf *b)
{
    struct json_object *action = find_earlier_line(f, line, "reassigned");
    struct str text = am_text_of(action, "cause");

    if (str_starts(text, STR("team ")) &&
        str_eq(str_sub(text, strlen("team "), str_find_char(text, ':')), am_text_of(line, "team")))
        buf_add_fmt(b, " at the request of " STR_FMT, STR_ARG(am_text_of(action, "user")));
}

/* Returns the "responder:N" part of a page reason, without reminder and redial suffixes. */
static struct str request_of(struct json_object *line)
{
    struct str cause = am_text_of(line, "cause");
    size_t start = str_find_char(cause, ':') + 1;

    return str_sub(cause, 0, start + str_find_char(str_sub(cause, start, cause.n), ':'));
}

/* Returns whether the line is a request that can page `user`. The text of a request has the form
 * "user NAME", "team NAME" or "schedule NAME", optionally followed by a colon and a comment. */
static bool is_request_for(struct json_object *line, struct str user)
{
    struct str text = am_text_of(line, "cause");

    if (!str_starts(text, STR("user ")))
        return line_is(line, "responder");
    return (line_is(line, "responder") || line_is(line, "reassigned")) &&
           str_eq(str_sub(text, strlen("user "), str_find_char(text, ':')), user);
}

/* Explains a page with the reason "responder:N", which is used both for an added responder and for
 * a reassignment to a user. The history does not record N for a request, so this function looks for
 * the last suitable request before the first page that has the same N. */
static void add_request(const struct firing *f, struct json_object *page, struct buf *b)
{
    struct json_object *request = NULL;

    VEC_EACH (&f->lines, struct json_object *const, line) {
        if (line_is(*line, "paged") && str_eq(request_of(*line), request_of(page)))
            request = NULL;
        else if (request == NULL && is_request_for(*line, am_text_of(page, "user")))
            request = *line;
    }
    if (request != NULL && line_is(request, "reassigned"))
        buf_add_fmt(b, " because " STR_FMT " reassigned the incident to them",
                    STR_ARG(am_text_of(request, "user")));
    else if (request != NULL)
        buf_add_fmt(b, " at the request of " STR_FMT, STR_ARG(am_text_of(request, "user")));
}

static void add_cause(const struct firing *f, struct json_object *line, struct buf *b)
{
    struct str cause = am_text_of(line, "cause");
    const char *clause = history_page_cause(cause);

    if (str_starts(cause, STR("responder:")))
        add_request(f, line, b);
    else if (clause != NULL)
        buf_add_fmt(b, " because %s", clause);
    else if (str_starts(cause, STR("standby, ")))
        buf_add_fmt(b, " while the site was on standby (" STR_FMT ")",
                    STR_ARG(str_sub(cause, strlen("standby, "), cause.n)));
    else
        add_step(f, line, b);
    if (str_starts(cause, STR("owner")))
        add_reassigner(f, line, b);
}

/* Appends a note if the global tier received the alert much later than the edges did. */
static void add_late(const struct firing *f, struct buf *b)
{
    int64_t first_ms = 0;

    VEC_EACH (&f->lines, struct json_object *const, line) {
        if (line_is(*line, "fires") && am_text_of(*line, "site").n > 0)
            first_ms = am_int_of(*line, "at_ms");
    }
    if (first_ms != 0 && f->begun_ms != 0 && first_ms - f->begun_ms >= LATE_MS)
        buf_add_fmt(b,
                    " The global tier received the alert %s late, probably because the site was "
                    "unreachable.",
                    cli_duration((first_ms - f->begun_ms) / MS_PER_S * MS_PER_S));
}

static void add_page(const struct firing *f, struct json_object *line, size_t n, struct buf *b)
{
    struct str duplicate_cause = am_text_of(line, "maybe_twice");

    buf_add_fmt(b, STR_FMT " was paged at %s", STR_ARG(target_of(line)), history_line_time(line).p);
    add_cause(f, line, b);
    buf_add_char(b, '.');
    if (line_is(line, "page_unconfirmed"))
        buf_add_str(b,
                    STR(" The receiver has not confirmed the page, so it may not have arrived."));
    if (str_contains(am_text_of(line, "cause"), STR(":reminder:")))
        buf_add_str(b, STR(" This page was a reminder."));
    add_late(f, b);
    if (duplicate_cause.n > 0) {
        buf_add_str(b, STR(" The page may be a duplicate because "));
        history_add_page_duplicate_reason(b, duplicate_cause);
        buf_add_char(b, '.');
    }
    if (n == 2)
        buf_add_str(b, STR(" There was 1 earlier page."));
    else if (n > 2)
        buf_add_fmt(b, " There were %zu earlier pages.", n - 1);
}

/* Returns the line of the active acknowledgement, or NULL if there is none or the incident was
 * since unacknowledged or reopened. */
static struct json_object *find_ack(const struct firing *f)
{
    VEC_EACH (&f->lines, struct json_object *const, line) {
        if (line_is(*line, "acknowledged"))
            return *line;
        if (line_is(*line, "unacknowledged") || line_is(*line, "reopened"))
            return NULL;
    }
    return NULL;
}

static void add_ack(struct json_object *line, struct buf *b)
{
    struct str comment = am_text_of(line, "cause");

    buf_add_fmt(b, "%s acknowledged the incident at %s", am_text_of(line, "user").p,
                history_line_time(line).p);
    if (comment.n > 0 && !str_eq_c(comment, "told by another node"))
        buf_add_fmt(b, " (\"" STR_FMT "\")", STR_ARG(comment));
    buf_add_str(b, STR(", which stopped the escalation."));
}

static void add_forced_resolve(const struct firing *f, struct buf *b)
{
    struct json_object *line = firing_last(f, "resolved");

    if (line != NULL && f->resolved_ms == 0 && am_text_of(line, "user").n > 0)
        buf_add_fmt(b,
                    " %s resolved the incident manually at %s, so the alert pages again only after "
                    "it resolves and fires again.",
                    am_text_of(line, "user").p, history_line_time(line).p);
}

static void add_incident(const struct firing *f, struct buf *b)
{
    struct str team = STR_EMPTY;

    VEC_EACH (&f->lines, struct json_object *const, line) {
        if (team.n == 0)
            team = am_text_of(*line, "team");
    }
    buf_add_fmt(b, " The alert belongs to incident " STR_FMT,
                STR_ARG(str_sub(f->incident, 0, SHORT_ID_N)));
    if (team.n > 0)
        buf_add_fmt(b, " (team " STR_FMT ")", STR_ARG(team));
    buf_add_char(b, '.');
}

/* ---- No page, or none to the requested user or receiver ---- */

static void add_failure(struct json_object *line, struct buf *b)
{
    buf_add_fmt(b, "The page to " STR_FMT " failed: " STR_FMT ".", STR_ARG(target_of(line)),
                STR_ARG(str_trim(am_text_of(line, "cause"))));
}

/* Returns the alert's reporting site if no node can page the incident because none has paging duty
 * for that site. Otherwise returns "". */
static struct str site_without_duty(const struct explain_context *s, const struct firing *f,
                                    struct json_object *incident)
{
    if (incident == NULL || am_text_of(incident, "paged_by").n > 0)
        return STR_EMPTY;
    VEC_EACH (&f->lines, struct json_object *const, line) {
        struct str site = am_text_of(*line, "site");

        if (site.n > 0 && firing_has(f, am_text_of(*line, "fp")))
            return explain_is_duty_vacant(s, site) ? site : STR_EMPTY;
    }
    return STR_EMPTY;
}

/* Returns the line of the active inhibition by a rule in global.yml, or NULL if there is none. */
static struct json_object *find_inhibition(const struct firing *f)
{
    VEC_EACH (&f->lines, struct json_object *const, line) {
        if (line_is(*line, "inhibited"))
            return *line;
        if (line_is(*line, "uninhibited") || line_is(*line, "reopened") || line_is(*line, "paged"))
            return NULL;
    }
    return NULL;
}

static void get_incident(const struct explain_context *s, const struct firing *f,
                         struct cli_response *ret)
{
    (void)explain_get_from_global(
        s, arena_fmt(s->arena, "/api/v1/incidents/" STR_FMT, STR_ARG(f->incident)).p, ret);
}

/* The history does not record why an incident waits, so this reads the incident's current state. */
static bool incident_has_field(const struct explain_context *s, const struct firing *f,
                               const char *name)
{
    struct cli_response response CLEARED_RESPONSE = {0};

    get_incident(s, f, &response);
    return json_object_object_get_ex(response.json, name, NULL);
}

/* An acknowledgement in the history is not enough, because the incident may have been resolved
 * since, or may be paging for a new alert. */
static bool can_unacknowledge(const struct explain_context *s, const struct firing *f)
{
    struct cli_response response CLEARED_RESPONSE = {0};

    get_incident(s, f, &response);
    return str_eq_c(am_text_of(response.json, "state"), "acknowledged");
}

/* Returns the name of a global node whose history is missing, or "". Only the node that sent a page
 * records it. */
static struct str find_unavailable_node(const struct explain_context *s)
{
    VEC_EACH (&s->history_sources->all, const struct history_source, it) {
        if (it->global && it->unavailable_reason.n > 0)
            return it->name;
    }
    return STR_EMPTY;
}

/* Appends the reason why no page was sent. `vacant_site` is the result of site_without_duty. */
static void add_reason(const struct explain_context *s, const struct firing *f,
                       struct json_object *ack, struct str vacant_site, struct buf *b,
                       struct buf *hint)
{
    size_t n;
    struct json_object *rejected = find(s, f, "page_refused", &n);
    struct json_object *nobody = firing_last(f, "nobody"), *muted = firing_last(f, "muted");
    struct json_object *unmuted = firing_last(f, "unmuted"), *deferred = firing_last(f, "deferred");
    struct explain_context all = *s;
    struct json_object *other;

    all.user = all.receiver = NULL;
    other = find(&all, f, "paged", &n);
    if (rejected != NULL) {
        add_failure(rejected, b);
    } else if (ack != NULL) {
        add_ack(ack, b);
    } else if (other != NULL) {
        add_page(f, other, n, b);
    } else if (find_inhibition(f) != NULL) {
        buf_add_fmt(b, "At %s, the incident was inhibited by %s.",
                    history_line_time(find_inhibition(f)).p,
                    am_text_of(find_inhibition(f), "cause").p);
    } else if (deferred != NULL && firing_last(f, "step") == NULL) {
        buf_add_fmt(
            b, "The incident was deferred until the team's support hours begin on " STR_FMT ".",
            STR_ARG(am_text_of(deferred, "cause")));
    } else if (nobody != NULL) {
        buf_add_fmt(b, "The escalation found no recipient because " STR_FMT ".",
                    STR_ARG(am_text_of(nobody, "cause")));
    } else if (muted != NULL &&
               (unmuted == NULL || am_int_of(unmuted, "at_ms") < am_int_of(muted, "at_ms"))) {
        explain_mute(s, f, muted, b, hint);
    } else if (firing_last(f, "page_refused") != NULL) {
        add_failure(firing_last(f, "page_refused"), b);
    } else if (firing_last(f, "step") != NULL && incident_has_field(s, f, "wait_step")) {
        buf_add_fmt(b, "The %s the wait step of its escalation policy, which began at %s.",
                    f->resolved_ms != 0 ? "alert resolved during" : "incident is in",
                    history_line_time(firing_last(f, "step")).p);
    } else if (s->now && f->resolved_ms == 0 && vacant_site.n == 0 &&
               incident_has_field(s, f, "group_wait_until")) {
        buf_add_str(b, STR("The first page waits for group_wait in global.yml, so that it includes "
                           "the other sites that see the same failure."));
    } else if (find_unavailable_node(s).n > 0) {
        buf_add_str(b, STR("Run \"tocsinctl incidents show\" to see the state of the escalation."));
    } else if (firing_last(f, "step") != NULL) {
        buf_add_fmt(b,
                    "An escalation step started at %s, but no receiver has accepted its pages. A "
                    "page can wait up to a minute for a digest. After that, look for delivery "
                    "errors in the log of the global node.",
                    history_line_time(firing_last(f, "step")).p);
    } else if (f->resolved_ms != 0) {
        buf_add_str(b, STR("The alert resolved before the first escalation step was due. That step "
                           "waits for group_wait in global.yml."));
    } else if (vacant_site.n > 0) {
        buf_add_fmt(b, "No global node has paging duty for " STR_FMT " yet.", STR_ARG(vacant_site));
    } else {
        buf_add_str(b, STR("The first escalation step is not due yet."));
    }
}

/* Explains a missing incident by a network partition between the site and the global tier. Only
 * the edge knows which alerts it forwards, so the partition is only a hint unless the alert has a
 * severity that usually pages. */
static bool explain_partition(const struct explain_context *s, const struct firing *f,
                              struct buf *b, struct buf *hint)
{
    if (s->history_sources->partition_reason.n == 0 || f->resolved_ms != 0 ||
        firing_last(f, "forwarded") != NULL)
        return false;
    if (!STR_IS_ONE_OF(labels_get(f->labels, STR("severity")), "critical", "page")) {
        buf_add_fmt(hint,
                    "The edge cannot reach any global node (" STR_FMT
                    "), so it cannot forward any alerts.",
                    STR_ARG(s->history_sources->partition_reason));
        return false;
    }
    buf_add_fmt(b,
                "The global tier has not paged anyone because it has not received the alert. The "
                "edge cannot reach any global node (" STR_FMT ").",
                STR_ARG(s->history_sources->partition_reason));
    return true;
}

/* Appends the targets and time of the next escalation step. Appends nothing for a suppressed
 * incident, which has no next_step_at. */
static void add_next(struct json_object *incident, struct buf *hint)
{
    struct json_object *next = am_list_of(incident, "next");
    int64_t at_ms = 0;

    if (am_length(next) == 0 ||
        time_parse(am_text_of(incident, "next_step_at"), &at_ms, NULL) < 0 || at_ms == 0)
        return;
    buf_add_str(hint, STR("Unless someone acknowledges the incident, the next step will page "));
    cli_add_json(hint, next);
    buf_add_fmt(hint, " at %s.", history_local_time(at_ms).p);
}

/* Appends a clause that names the incidents that inhibit `target` to `b`, and the command that
 * shows the first of them to `hint`. Returns false if there are none. */
static bool add_sources(struct json_object *target, const char *opening, struct buf *b,
                        struct buf *hint)
{
    size_t n = 0;

    JSON_EACH (am_list_of(target, "inhibited_by"), it) {
        struct str id = str_sub(am_text_of(it.o, "id"), 0, SHORT_ID_N);

        buf_add_fmt(b, "%s incident " STR_FMT " (" STR_FMT ") under rule " STR_FMT,
                    n > 0 ? " and by" : opening, STR_ARG(id), STR_ARG(am_text_of(it.o, "title")),
                    STR_ARG(am_text_of(it.o, "rule")));
        if (n++ == 0)
            buf_add_fmt(hint, "To see who is responding, run: tocsinctl incidents show " STR_FMT,
                        STR_ARG(id));
    }
    return n > 0;
}

/* Appends a clause that says why the incident is suppressed. Adds nothing if it is not suppressed.
 */
static void add_suppression(struct json_object *incident, struct buf *b, struct buf *hint)
{
    struct str how = am_text_of(incident, "suppressed");

    if (how.n > 0 && !add_sources(incident, "the incident is inhibited by", b, hint) &&
        !explain_global_silences(incident, b, hint))
        buf_add_fmt(b, "the incident's alerts are " STR_FMT " at their site", STR_ARG(how));
}

/* M9: the incident's pages and answers say nothing about an alert that they leave out. Returns
 * false if the alert is not inhibited, or if explain_incident would say so. */
static bool explain_inhibited_alert(const struct firing *f, struct json_object *incident,
                                    struct buf *b, struct buf *hint)
{
    struct json_object *own = NULL;
    bool has_others = false;

    JSON_EACH (am_list_of(incident, "members"), it) {
        if (!firing_has(f, am_text_of(it.o, "fingerprint")))
            has_others = true;
        else if (am_length(am_list_of(it.o, "inhibited_by")) > 0)
            own = it.o;
    }
    if (own == NULL || !has_others)
        return false;
    (void)add_sources(own, "Pages leave out this alert because it is inhibited by", b, hint);
    buf_add_char(b, '.');
    add_incident(f, b);
    return true;
}

/* A page enters the history with its result, so a page in flight is only in the timeline. Returns
 * the newest such entry, to which it has added the fields of a history line, or NULL. */
static struct json_object *find_page_in_flight(const struct explain_context *s,
                                               const struct firing *f, struct json_object *incident)
{
    struct json_object *timeline = NULL, *ret = NULL;

    if (incident == NULL || json_get_array(incident, "timeline", &timeline, NULL) < 0)
        return NULL;
    JSON_EACH (timeline, it) {
        struct str to = am_text_of(it.o, "who");
        size_t slash = str_find_char(to, '/');
        int64_t at_ms;

        if (!line_is(it.o, "page unconfirmed") ||
            time_parse(am_text_of(it.o, "at"), &at_ms, NULL) < 0)
            continue;
        if (at_ms < f->begun_ms || (f->resolved_ms != 0 && at_ms > f->resolved_ms))
            continue;
        objects_set_text(it.o, "what", STR("page_unconfirmed"));
        objects_set_text(it.o, "to", to);
        objects_set_text(it.o, "user", str_sub(to, 0, slash < to.n ? slash : 0));
        (void)json_object_object_add(it.o, "at_ms", json_object_new_int64(at_ms));
        ret = is_for(s, it.o) ? it.o : ret;
    }
    return ret;
}

/* Explains the pages of the firing's incident. `current` is its current state from the API, or
 * NULL if unavailable. */
static bool explain_incident(const struct explain_context *s, const struct firing *f,
                             struct json_object *current, struct buf *b, struct buf *hint)
{
    struct json_object *incident = f->resolved_ms == 0 ? current : NULL;
    const char *who = s->user != NULL ? s->user : s->receiver;
    struct json_object *ack = find_ack(f), *page;
    struct buf suppression CLEARED = BUF_EMPTY;
    struct str vacant_site = site_without_duty(s, f, incident);
    struct str unavailable = find_unavailable_node(s);
    size_t n;

    page = find(s, f, "paged", &n);
    if (page == NULL)
        page = find(s, f, "page_unconfirmed", &n);
    if (page == NULL)
        page = find_page_in_flight(s, f, current);
    if (page == NULL && s->receiver != NULL && explain_edge_has_receiver(s, s->receiver))
        return false;
    if (explain_inhibited_alert(f, incident, b, hint))
        return true;
    add_suppression(incident, &suppression, hint);
    if (page == NULL && unavailable.n > 0) {
        buf_add_fmt(
            b, "Cannot determine whether %s was paged because " STR_FMT " could not be queried. ",
            who != NULL ? who : "anyone", STR_ARG(unavailable));
        if (hint->n > 0)
            buf_add_fmt(b, "Currently, " STR_FMT ".", STR_ARG(buf_str(&suppression)));
        else
            add_reason(s, f, ack, vacant_site, b, hint);
    } else if (page == NULL) {
        if (who != NULL)
            buf_add_fmt(b, "%s was not paged", who);
        else
            buf_add_str(b, STR("No one was paged"));
        /* A hint here means that a global silence or a global inhibition currently applies. */
        if (hint->n > 0) {
            buf_add_fmt(b, " because " STR_FMT ".", STR_ARG(buf_str(&suppression)));
        } else {
            buf_add_str(b, STR(". "));
            add_reason(s, f, ack, vacant_site, b, hint);
        }
    } else {
        add_page(f, page, n, b);
        if (ack != NULL && am_int_of(ack, "at_ms") >= am_int_of(page, "at_ms")) {
            buf_add_char(b, ' ');
            add_ack(ack, b);
        }
        if (suppression.n > 0)
            buf_add_fmt(b, " The escalation is paused because " STR_FMT ".",
                        STR_ARG(buf_str(&suppression)));
    }
    add_forced_resolve(f, b);
    add_incident(f, b);
    if (suppression.n == 0 && f->resolved_ms == 0 && ack != NULL && can_unacknowledge(s, f))
        buf_add_fmt(hint, "To resume paging, run: tocsinctl incidents unack " STR_FMT,
                    STR_ARG(str_sub(f->incident, 0, SHORT_ID_N)));
    else if (suppression.n == 0 && vacant_site.n > 0 && hint->n == 0)
        buf_add_fmt(hint,
                    "The escalation is paused until an edge assigns paging duty for " STR_FMT
                    " to a global node. To check, run: tocsinctl sites",
                    STR_ARG(vacant_site));
    else if (suppression.n == 0 && incident != NULL && hint->n == 0)
        add_next(incident, hint);
    return true;
}

bool explain_paged(const struct explain_context *s, const struct firing *f, struct buf *b,
                   struct buf *hint)
{
    struct cli_response response CLEARED_RESPONSE = {0};

    if (f->incident.n == 0)
        return explain_partition(s, f, b, hint);
    if (s->now)
        get_incident(s, f, &response);
    return explain_incident(s, f, response.json, b, hint);
}
