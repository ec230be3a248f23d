#include "common/core/web/link_page.h"

#include "common/base/json/json_fields.h"
#include "common/base/text/readable_time.h"
#include "common/base/text/search.h"
#include "common/base/text/short_list.h"
#include "common/base/text/time_text.h"
#include "common/base/text/words.h"
#include "common/base/utf8.h"
#include "common/core/escalation/snooze.h"
#include "common/core/model/forward_wait.h"
#include "common/core/web/assets.h"
#include "common/core/web/link_style.h"

#include <stdlib.h>

#define LISTED_MAX 20
#define ALERTS_LISTED_MAX 10
#define LABELS_LISTED_MAX 8
#define TEXT_BYTES_MAX 600

static const char header[] =
    "<header><svg aria-hidden=true width=26 height=26 viewBox='0 0 64 64'>"
    "<rect width=64 height=64 rx=14 fill='#ffb224'/><path fill='#151a2b' d='M32 14c-8 0-12 8-12 16 "
    "0 7-2 10-5 13v3h34v-3c-3-3-5-6-5-13 0-8-4-16-12-16zM27 49a5 5 0 0 0 10 0z'/></svg>"
    "tocsin</header>";

struct action {
    const char *name, *button, *failed, *noun;
};

static const struct action ack = {"ack", "Acknowledge", "Not acknowledged", "acknowledgement"},
                           snooze = {"snooze", "Snooze", "Not snoozed", "snooze"},
                           escalate = {"escalate", "Escalate", "Not escalated", "escalation"};

/* Returns NULL for an unknown name. A link without an action acknowledges. */
static const struct action *action_named(struct str name)
{
    return name.n == 0                     ? &ack
           : str_eq_c(name, snooze.name)   ? &snooze
           : str_eq_c(name, escalate.name) ? &escalate
                                           : NULL;
}

static struct str body_of(const struct ack_link *link, const struct action *action, bool force,
                          struct arena *a)
{
    struct buf b CLEARED = BUF_EMPTY;
    struct json_writer w;

    json_begin(&w, &b);
    json_put_bool(&w, "force", force);
    if (action == &snooze)
        json_put_str(&w, "duration", link->duration);
    if (link->viewed.n > 0)
        json_put_str(&w, "viewed", link->viewed);
    return arena_str(a, json_end(&w));
}

struct engine_request link_page_request(const struct ack_link *link, const struct engine_request *r,
                                        struct arena *a)
{
    const struct action *action = str_eq_c(r->method, "POST") ? action_named(link->action) : NULL;
    bool force = str_starts(r->body, STR("force="));

    return (struct engine_request){
        .id = r->id,
        .from = r->from,
        .host = r->host,
        .tls = r->tls,
        .method = action != NULL ? STR("POST") : STR("GET"),
        .path = arena_fmt(a, STR_FMT "api/v1/%s/" STR_FMT "%s%s", STR_ARG(r->path), link->view,
                          STR_ARG(link->id), action != NULL ? "/" : "",
                          action != NULL ? action->name : ""),
        .query = arena_fmt(a, ACK_LINK_QUERY STR_FMT, STR_ARG(link->key)),
        .content_type = STR("application/json"),
        .body = action != NULL ? body_of(link, action, force, a) : STR_EMPTY};
}

/* ---- HTML ---- */

static void add_text(struct buf *b, struct str text)
{
    for (size_t i = 0; i < text.n; i++) {
        if (strchr("<>&\"'", text.p[i]) != NULL) /* This also matches NUL. */
            buf_add_fmt(b, "&#%d;", text.p[i]);
        else
            buf_add_char(b, text.p[i]);
    }
}

/* Appends `markup`, and replaces each "$" in it with the next struct str, which stays text. */
static void add(struct buf *b, const char *markup, ...)
{
    va_list ap;

    va_start(ap, markup);
    for (const char *p = markup; *p != '\0'; p++) {
        struct str text = *p == '$' ? va_arg(ap, struct str) : STR_EMPTY;
        size_t n = utf8_truncated_length(text, TEXT_BYTES_MAX);

        if (*p != '$')
            buf_add_char(b, *p);
        add_text(b, str_sub(text, 0, n));
        buf_add_str(b, n < text.n ? STR("…") : STR_EMPTY);
    }
    va_end(ap);
}

/* Returns a time from the API as the user's pages show it, or "" if it is missing. A global node
 * supplies the user's local time, and an edge uses UTC. */
static struct str time_of(const struct json_view *o, const char *name, struct arena *a)
{
    struct str local = json_view_text(o, arena_fmt(a, "%s_local", name).p);
    struct str utc = json_view_text(o, name);
    int64_t wall_ms = 0;

    if (local.n > 0)
        return local;
    if (time_parse(utc, &wall_ms, NULL) < 0 || wall_ms <= 0)
        return STR_EMPTY;
    return readable_time(a, wall_ms, 0, STR_EMPTY);
}

static bool is_web_url(struct str url)
{
    return str_starts_nocase(url, STR("http://")) || str_starts_nocase(url, STR("https://"));
}

static void add_title(struct buf *b, const struct json_view *incident)
{
    struct str title = json_view_text(incident, "title"),
               detail = json_view_text(incident, "detail");

    (void)!JSON_GET(incident, NULL, INTO("display_detail", &detail));
    add(b, detail.n > 0 ? "$ ($)" : "$", title.n > 0 ? title : STR("(no title)"), detail);
}

/* Adds the subject of an incident or alert, unless the summary next to it already says the same. */
static void add_subject(struct buf *b, const struct json_view *o, struct str summary)
{
    struct str subject = json_view_text(o, "subject"), shown = str_sub(summary, 0, TEXT_BYTES_MAX);

    if (subject.n > 0 && words_find(shown, subject) == shown.n)
        add(b, "<div><b>$</b></div>", subject);
}

static uint64_t new_alerts_of(const struct json_view *incident)
{
    uint64_t n = 0;

    (void)!JSON_GET(incident, NULL, INTO("new_alerts", &n));
    return n;
}

/* The name is also the class that sets the state's color. */
static struct str state_name(const struct json_view *incident)
{
    struct str state = json_view_text(incident, "state");

    if (str_eq_c(state, "resolved"))
        return STR("Resolved");
    if (!str_eq_c(state, "acknowledged"))
        return STR("Triggered");
    return json_view_text(incident, "snoozed_until").n > 0 ? STR("Snoozed") : STR("Acknowledged");
}

/* Opens an element in the color of the incident's state, and adds the state's badges. */
static void open_card(struct buf *b, const char *tag, const struct json_view *incident)
{
    struct str suppressed = json_view_text(incident, "suppressed"), state = state_name(incident);
    uint64_t new_alerts = new_alerts_of(incident);

    add(b, "<$ class=$><mark>$</mark>", str_from(tag), state, state);
    add(b, suppressed.n > 0 ? " <span class=chip>$</span>" : "", suppressed);
    if (new_alerts > 0)
        buf_add_fmt(b, " <mark class=Triggered>%lu new alert%s</mark>", new_alerts,
                    new_alerts == 1 ? "" : "s");
}

static void add_fact(struct buf *b, const char *name, struct str value)
{
    if (value.n > 0)
        add(b, "<dt>$<dd>$", str_from(name), value);
}

static void add_facts(struct buf *b, const struct json_view *incident, struct str started)
{
    const struct json_view *sites = json_view_find(incident, STR("affected_sites"));

    add(b, "<dl>");
    add_fact(b, "Severity", json_view_text(incident, "severity"));
    add_fact(b, "Team", json_view_text(incident, "team"));
    if (json_view_count(sites) > 0)
        add(b, sites->n == 1 ? "<dt>Site<dd>" : "<dt>Sites<dd>");
    JSON_VIEW_EACH (sites, it) {
        if (it < sites->v + LISTED_MAX && it->kind == JSON_STRING)
            add(b, it == sites->v ? "$" : ", $", it->text);
    }
    short_list_add_suffix(b, json_view_count(sites), LISTED_MAX);
    add_fact(b, "Started", started);
    add(b, "</dl>");
}

/* Says who may still page despite an acknowledgement here, and where to stop them. */
static void add_warnings(struct buf *b, const struct ack_link *link, const struct json_view *o)
{
    const struct json_view *unreachable = json_view_find(o, STR("unreachable"));
    const struct json_view *urls = json_view_find(unreachable, STR("urls"));
    const struct action *done = action_named(link->done);

    if (link->is_pending && done == &escalate)
        add(b, "<p class=note>The escalation was saved but has not reached all nodes yet. If no "
               "one is paged within a minute, try again.</p>");
    else if (done == &escalate)
        add(b, "<p class=note>Incident escalated.</p>");
    else if (link->is_pending && done != NULL)
        add(b,
            "<p class=note>Your $ was saved but has not reached all nodes yet, so "
            "another page may still be sent.</p>",
            str_from(done->noun));
    if (link->at_edge)
        add(b,
            "<p class=note>This page is from an edge. The global tier may still page, even after "
            "you respond here. To stop it, use the link in one of its pages.</p>");
    if (unreachable == NULL)
        return;
    add(b, "<p class=note id=unreachable>$", json_view_text(unreachable, "message"));
    JSON_VIEW_EACH (urls, it) {
        if (it->kind == JSON_STRING && is_web_url(it->text))
            add(b, "<br><a href='$/#/incidents'>$</a>", it->text, it->text);
    }
    add(b, "</p>");
}

/* Adds a form with one button. With `force`, an answer applies even if the user's page is
 * outdated. */
static void add_form(struct buf *b, const struct ack_link *link, const struct action *action,
                     struct str duration, const char *text, bool force)
{
    add(b, "<form method=post action='?");
    add(b, action != &ack ? "do=$&amp;" : "", str_from(action->name));
    add(b, duration.n > 0 ? "for=$&amp;" : "", duration);
    add(b, "$=$.$", str_sub(str_from(link->view), 0, 1), link->id, link->key);
    if (action != &escalate && link->viewed.n > 0) {
        add(b, "&amp;viewed=");
        add_text(b, link->viewed);
    }
    add(b, "'><button id=$$$>$</button></form>", str_from(action->name), duration,
        force ? STR(" name=force") : STR_EMPTY, str_from(text));
}

static void add_snooze(struct buf *b, const struct ack_link *link, bool force)
{
    static const char *const choices[] = {"30m", "1h", "4h", "8h", "24h"};

    add(b, "<details><summary id=snooze-menu>Snooze…</summary><div class=choices>");
    for (size_t i = 0; i < ARRAY_SIZE(choices); i++)
        add_form(b, link, &snooze, str_from(choices[i]), choices[i], force);
    add(b, "</div></details>");
}

/* The button is inside a closed element, so that one stray tap cannot wake someone. */
static void add_escalate(struct buf *b, const struct ack_link *link, const struct json_view *o)
{
    struct str who = json_view_text(o, "escalates_to");
    bool is_acked = json_view_text(o, "acked_by").n > 0;

    add(b, "<details><summary id=escalate-menu>Escalate…</summary><p>");
    if (who.n > 0)
        add(b, "This will page $", who);
    else
        add(b, "No one can be paged for a further step right now");
    add(b, is_acked ? ". Escalating removes all acknowledgements.</p>" : ".</p>");
    add_form(b, link, &escalate, STR_EMPTY, "Escalate now", false);
    add(b, "</details>");
}

static bool flag_of(const struct json_view *o, const char *name, bool fallback)
{
    (void)!JSON_GET(o, NULL, INTO(name, &fallback));
    return fallback;
}

/* ---- alerts ---- */

/* The alerts of an incident that have not resolved, without the copies from a site's other edges.
 */
struct firing {
    const struct json_view **v;
    size_t n;
    bool is_complete; /* The API had room for a resolved alert, so it left out no firing one. */
};

/* Returns whether the alert pages although the incident has an acknowledgement. */
static bool is_new(const struct json_view *alert)
{
    return !flag_of(alert, "covered", true) && flag_of(alert, "holds_open", true) &&
           json_view_text(alert, "suppressed").n == 0;
}

static int rank_of(const struct json_view *alert)
{
    return is_new(alert) ? 0 : json_view_text(alert, "suppressed").n == 0 ? 1 : 2;
}

static int new_first(const void *x, const void *y)
{
    const struct json_view *a = *(const struct json_view *const *)x,
                           *b = *(const struct json_view *const *)y;
    int order = rank_of(a) - rank_of(b);

    if (order == 0)
        order = str_cmp(json_view_text(b, "starts_at"), json_view_text(a, "starts_at"));
    return order != 0 ? order : (a < b) - (a > b);
}

static struct firing firing_of(const struct json_view *members, struct arena *a)
{
    struct firing ret = {ARENA_ARRAY(a, const struct json_view *, json_view_count(members) + 1), 0};

    JSON_VIEW_EACH (members, it) {
        if (str_eq_c(json_view_text(it, "state"), "resolved"))
            ret.is_complete = true;
        else if (!flag_of(it, "duplicate", false))
            ret.v[ret.n++] = it;
    }
    qsort(ret.v, ret.n, sizeof(const struct json_view *), new_first);
    return ret;
}

static struct str summary_of(const struct json_view *annotations)
{
    struct str summary = json_view_text(annotations, "summary");

    return summary.n > 0 ? summary : json_view_text(annotations, "description");
}

/* Returns whether a label tells the alert apart from the others. A lone alert shows the labels that
 * the heading lacks. */
static bool is_distinctive(const struct firing *all, struct str name, struct str value)
{
    for (size_t i = 0; i < all->n; i++) {
        const struct json_view *other =
            json_view_find(json_view_find(all->v[i], STR("labels")), name);

        if (other == NULL || other->kind != JSON_STRING || !str_eq(other->text, value))
            return true;
    }
    return all->n == 1 && !STR_IS_ONE_OF(name, "alertname", "severity");
}

static void add_alert(struct buf *b, const struct firing *all, const struct json_view *alert,
                      struct arena *a)
{
    const struct json_view *labels = json_view_find(alert, STR("labels"));
    struct str summary = summary_of(json_view_find(alert, STR("annotations"))),
               cause = json_view_text(alert, "suppressed");
    size_t listed = 0;

    add(b, is_new(alert) ? "<li><mark>New</mark> $" : "<li>$",
        summary.n > 0 ? summary : json_view_text(labels, "alertname"));
    add_subject(b, alert, summary);
    add(b, "<small>Since $", time_of(alert, "starts_at", a));
    if (str_eq_c(json_view_text(alert, "state"), "stale"))
        add(b, " · may be out of date");
    if (cause.n > 0)
        add(b, str_starts(cause, STR("silence:"))     ? " · silenced"
               : str_starts(cause, STR("inhibited:")) ? " · inhibited"
               : str_eq_c(cause, FORWARD_WAIT_CAUSE)  ? " · waiting for group_wait"
                                                      : " · muted");
    add(b, "</small>");
    JSON_VIEW_EACH (labels, it) {
        if (listed < LABELS_LISTED_MAX && it->kind == JSON_STRING &&
            is_distinctive(all, it->key, it->text)) {
            add(b, "<span class=chip>$: <b>$</b></span>", it->key, it->text);
            listed++;
        }
    }
}

static void add_alerts(struct buf *b, const struct firing *all, const struct json_view *o,
                       struct arena *a)
{
    uint64_t left_out = 0;

    if (all->n == 0)
        return;
    /* Only a global node has several reports of one alert, and counts the alerts separately. */
    if (!all->is_complete)
        (void)!JSON_GET(o, NULL, INTO("members_left_out", &left_out),
                        INTO("alerts_left_out", &left_out));
    add(b, "<h2>Firing alerts</h2><ul id=alerts>");
    for (size_t i = 0; i < all->n; i++) {
        if (i < ALERTS_LISTED_MAX)
            add_alert(b, all, all->v[i], a);
        else
            left_out++;
    }
    add(b, "</ul>");
    if (left_out > 0)
        buf_add_fmt(b, "<p>%lu more not shown.</p>", left_out);
}

static void add_link(struct buf *b, struct str url, const char *name, size_t number)
{
    if (!is_web_url(url))
        return;
    add(b, "<a class=more rel=noreferrer href='");
    add_text(b, url); /* add() would truncate a long URL. */
    add(b, "'>$", str_from(name));
    if (number > 1)
        buf_add_fmt(b, " %zu", number);
    add(b, "</a>");
}

/* This part follows the buttons, so that a long description cannot push them off the screen. */
static void add_context(struct buf *b, const struct json_view *o, struct str summary)
{
    const struct json_view *runbooks = json_view_find(o, STR("runbook_urls"));
    struct str description = json_view_text(json_view_find(o, STR("first_alert")), "description");
    size_t n = 0;

    if (description.n > 0 && !str_eq(description, summary))
        add(b, "<h2>Description</h2><p>$</p>", description);
    JSON_VIEW_EACH (runbooks, it) {
        if (it->kind == JSON_STRING)
            add_link(b, it->text, "Runbook", ++n);
    }
    add_link(b, json_view_text(o, "graph_url"), "Graph", 1);
}

/* ---- views ---- */

static bool needs_answer(const struct json_view *incident)
{
    return str_eq_c(json_view_text(incident, "state"), "triggered") ||
           flag_of(incident, "called", false) || flag_of(incident, "may_return", false);
}

/* A link gives access to one incident only, so the other incidents need a login. */
static void add_related(struct buf *b, const struct ack_link *link, const struct json_view *o)
{
    struct str cause = json_view_text(o, "cause_title");
    uint64_t n = 0, causes = 0;

    if (cause.n > 0 && str_eq_c(json_view_text(o, "state"), "resolved"))
        add(b, "<p id=cause>Attached to its cause, <b>$</b>.</p>", cause);
    else if (cause.n > 0)
        add(b,
            "<p class=note id=cause>Attached to its cause, <b>$</b>. The incident stays attached "
            "if you acknowledge or snooze it, so it pages again if it outlasts that cause.</p>",
            cause);
    (void)!JSON_GET(o, NULL, INTO("related_incidents", &n), INTO("open_causes", &causes));
    if (n == 0 && causes == 0)
        return;
    add(b, "<a class=more id=related href='./#/incidents/$'>", link->id);
    if (causes > 0)
        add(b, "An outage is also open at this site</a>");
    else
        buf_add_fmt(b, "%lu %s alerts that began here at about the same time</a>", n,
                    n == 1 ? "incident of another team has" : "incidents of other teams have");
}

/* An edge nests the incident's own fields in its response. */
static void add_incident(struct buf *b, const struct ack_link *link, const struct json_view *o,
                         struct arena *a)
{
    const struct json_view *members = NULL, *i = o;
    struct str summary = json_view_text(o, "description");
    struct firing firing;
    bool is_open;

    (void)!JSON_GET(o, NULL, INTO_ARRAY("members", &members), INTO_OBJECT("incident", &i));
    firing = firing_of(members, a);
    is_open = !str_eq_c(json_view_text(i, "state"), "resolved");
    if (summary.n == 0)
        summary = summary_of(json_view_find(o, STR("first_alert")));
    if (summary.n == 0)
        summary = json_view_text(o, "alarm_summary");
    open_card(b, "section", i);
    add(b, "<h1>");
    add_title(b, i);
    add(b, "</h1>");
    add_subject(b, i, summary);
    add(b, summary.n > 0 ? "<p>$</p>" : "", summary);
    add_facts(b, i, time_of(i, "opened_at", a));
    add(b, "</section>");
    if (new_alerts_of(i) > 0) {
        add(b, "<p class=note>The acknowledgement does not cover the new alerts, so they will "
               "page.</p>");
        add_form(b, link, &ack, STR_EMPTY, "Acknowledge all", true);
    } else if (needs_answer(i)) {
        if (link->at_edge && link->viewed.n == 0 && firing.n > 0 && is_new(firing.v[0]))
            add(b, "<p class=note>Only the earlier alerts are acknowledged. To respond to the new "
                   "alerts, use the link in a page that names them.</p>");
        add_form(b, link, &ack, STR_EMPTY, ack.button, false);
    } else if (json_view_text(i, "snoozed_until").n > 0) {
        add(b, "<p><strong>Snoozed by $", json_view_text(i, "acked_by"));
        add(b, " until $.</strong> " SNOOZE_CAVEAT "</p>", time_of(i, "snoozed_until", a));
    } else if (json_view_text(i, "acked_by").n > 0) {
        add(b, "<p><strong>Acknowledged by $.</strong></p>", json_view_text(i, "acked_by"));
    }
    add_warnings(b, link, o);
    add_related(b, link, o);
    if (is_open || needs_answer(i))
        add_snooze(b, link, new_alerts_of(i) > 0);
    if (is_open && !link->at_edge) /* Standby cannot escalate on request. */
        add_escalate(b, link, o);
    if (!link->at_edge && json_view_count(members) > 0) /* The form asks for a login. */
        add(b, "<a class=more id=silence href='./#/silences/new?incident=$'>Silence…</a>",
            link->id);
    add_context(b, o, summary);
    add_alerts(b, &firing, o, a);
}

static void add_digest(struct buf *b, const struct ack_link *link, const struct json_view *o)
{
    const struct json_view *incidents = json_view_find(o, STR("incidents"));
    size_t n = json_view_count(incidents), open = 0, listed = 0;
    uint64_t missing = 0, new_alerts = 0;

    (void)!JSON_GET(o, NULL, INTO("missing", &missing));
    JSON_VIEW_EACH (incidents, it) {
        open += needs_answer(it);
        new_alerts += new_alerts_of(it);
    }
    buf_add_fmt(b, "<h1>Digest of %zu incident%s</h1>", n + missing, n + missing == 1 ? "" : "s");
    if (open > 0) {
        buf_add_fmt(b, "<p>%zu unacknowledged</p>", open);
        add_form(b, link, &ack, STR_EMPTY, "Acknowledge all", false);
    } else {
        add(b, "<p><strong>All listed incidents are acknowledged or resolved.</strong></p>");
    }
    if (new_alerts > 0)
        add(b, "<p class=note>Some incidents have new alerts, which will page unless you "
               "acknowledge them in the details.</p>");
    add_warnings(b, link, o);
    add(b, "<ul>");
    for (int pass = 0; pass < 2; pass++) {
        JSON_VIEW_EACH (incidents, it) {
            if (needs_answer(it) != (pass == 0) || listed++ >= LISTED_MAX)
                continue;
            open_card(b, "li", it);
            add(b, " <strong>");
            add_title(b, it);
            add(b, "</strong>");
            add_subject(b, it, STR_EMPTY);
            add_facts(b, it, STR_EMPTY);
        }
    }
    add(b, "</ul>");
    if (n > LISTED_MAX)
        buf_add_fmt(b, "<p>%zu more are in the details.</p>", n - LISTED_MAX);
    if (missing > 0)
        buf_add_fmt(b, "<p class=note>This node cannot show %lu of the incidents.</p>", missing);
}

static void add_test(struct buf *b, const struct ack_link *link, const struct json_view *o)
{
    add(b, "<h1>Test page</h1>");
    if (flag_of(o, "confirmed", false))
        add(b, "<p><strong>Your test page is confirmed.</strong></p>");
    else
        add_form(b, link, &ack, STR_EMPTY, "Confirm", false);
}

struct engine_reply link_page_reply(const struct ack_link *link, bool is_post,
                                    const struct engine_reply *api, struct arena *a)
{
    struct str view = str_from(link->view), up = link->at_edge ? STR("..") : STR(".");
    const struct action *action = is_post ? action_named(link->action) : NULL;
    const struct json_view *o = NULL;
    struct buf b = BUF_EMPTY;

    (void)!json_view_parse_object(api->body, a, &o, NULL);
    /* The link's own page then shows the new state, and any site that may still page. */
    if (action != NULL && api->status < 300 && json_view_find(o, STR("skipped")) == NULL)
        return (struct engine_reply){
            .request_id = api->request_id,
            .status = 303,
            .headers = {{"Location", arena_fmt(a, "?%c=" STR_FMT "." STR_FMT "%s%s%s", view.p[0],
                                               STR_ARG(link->id), STR_ARG(link->key),
                                               action != &ack ? "&done=" : "",
                                               action != &ack ? action->name : "",
                                               api->status == 202 ? ACK_LINK_PENDING : "")}}};
    buf_add_fmt(&b,
                "<!DOCTYPE html><html lang=en><meta charset=utf-8><meta name=viewport "
                "content='width=device-width,initial-scale=1'><meta name=robots content=noindex>"
                "<title>tocsin</title><link rel=icon href=data:,><style>%s</style>%s<main>",
                link_style, header);
    if (api->status >= 300) {
        struct str error = o != NULL ? json_view_text(o, "error") : api->body;
        size_t hint_at = str_find_char(error, ';');
        bool may_force =
            str_starts(str_sub(error, hint_at, error.n), STR("; use the force option"));

        add(&b, "<h1>$</h1><p class=note>Reason: $.</p>",
            action != NULL ? str_from(action->failed) : STR("This link cannot be opened"),
            may_force ? str_sub(error, 0, hint_at) : error);
        if (action != NULL && (may_force || api->status >= 500))
            add_form(&b, link, action, link->duration,
                     may_force ? arena_fmt(a, "%s anyway", action->button).p : "Try again",
                     may_force);
    } else if (action != NULL) {
        add(&b, "<h1>Partly acknowledged</h1><p class=note>Skipped: $.</p>",
            json_view_text(o, "skipped_because"));
    } else if (str_eq_c(view, "digests")) {
        add_digest(&b, link, o);
    } else if (str_eq_c(view, "tests")) {
        add_test(&b, link, o);
    } else {
        struct ack_link shown = *link;

        shown.viewed = json_view_text(o, "viewed");
        add_incident(&b, &shown, o, a);
    }
    if (str_eq_c(view, "tests"))
        add(&b, "<a class=more href='$/#/home'>Open tocsin</a>", up);
    else if (api->status == 403 || api->status == 429)
        add(&b, "<a class=more href='$/#/$/$'>Log in</a>", up, view, link->id);
    else /* The query keeps index.html from returning to this page. */
        add(&b, "<a class=more id=more href='./?full#/$/$?key=$'>Details and more actions</a>",
            view, link->id, link->key);
    add(&b, json_view_text(o, "you").n > 0 ? "<p>You are responding as $.</p>" : "",
        json_view_text(o, "you"));
    add(&b, "</main>");
    return (struct engine_reply){
        .request_id = api->request_id,
        .status = api->status,
        .content_type = "text/html; charset=utf-8",
        .headers = {{"Cache-Control", STR("no-store")},
                    {"Content-Security-Policy",
                     arena_fmt(a,
                               "default-src 'none'; style-src %s; img-src data:; base-uri 'none'; "
                               "form-action 'self'; frame-ancestors 'none'",
                               web_inline_source(a, str_from(link_style)))},
                    {"X-Content-Type-Options", STR("nosniff")},
                    {"Referrer-Policy", STR("no-referrer")}},
        .body = buf_take(&b, a),
        .compress = true};
}
