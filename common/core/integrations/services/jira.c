/* The Jira integration. It maintains one issue per alert group, and finds the issue by a label that
 * contains the group's hash.
 *
 * An attempt searches for the issue and then creates or updates it. If the issue's status does not
 * match the alerts, the attempt also looks up the configured transition by name and applies it. All
 * templates are rendered at the start, so that the requests of one attempt are consistent, but an
 * error in the issue's templates is reported only if the issue has to be written. */
#include "common/base/text/search.h"
#include "common/base/utf8.h"
#include "common/core/integrations/message_url.h"
#include "common/core/integrations/pinned_destination.h"
#include "common/core/integrations/services/jira_issue.h"
#include "common/core/integrations/services/jira_settings.h"

#include <errno.h>

/* ---- attempt state ---- */

enum step { STEP_SEARCH, STEP_WRITE, STEP_FIND_TRANSITION, STEP_TRANSITION };

struct flow {
    enum step step;
    bool firing, cloud;
    bool without_priority; /* True once Jira has rejected the configured priority. */
    struct str project;
    uint64_t created; /* ID of the issue created earlier for this group, or 0. */
    struct jira_issue issue;
    /* Error code if `issue` could not be rendered. The message is in issue_err. */
    int issue_failed;
    struct err issue_err;
    /* The following members describe the issue that the search found. */
    bool found;
    struct str key;     /* Issue key, escaped for use in URL paths. */
    struct str raw_key; /* Unescaped issue key, for error messages. */
    bool has_status, done;
    struct str transition; /* Name of the transition to apply. */
};

/* Returns a Jira API request with a JSON body. */
static struct engine_send request(const struct integration_call *call, const char *method,
                                  struct str url, struct str body)
{
    const struct jira_config *c = call->config;
    struct engine_send s = message_post_json(url, body, c->http_config);

    s.method = method;
    message_add_header(&s, "Accept-Language", STR("en"));
    return s;
}

static struct str api_url_for(const struct integration_call *call, struct str path)
{
    const struct jira_config *c = call->config;

    return url_join(call->arena, c->api_url, path);
}

/* ---- searching for the issue ---- */

/* Appends the JQL query that finds the group's issue. Go's string quoting is safe for JQL, because
 * both escape quotes and backslashes with a backslash, and Jira rejects a query with an escape that
 * it does not know. */
static void add_jql(struct buf *b, const struct integration_call *call, bool firing,
                    struct str project)
{
    const struct jira_config *c = call->config;
    int64_t minutes = c->reopen_duration_ms / MS_PER_MIN;

    if (c->wont_fix_resolution.n > 0) {
        buf_add_str(b, STR("(resolution is EMPTY or resolution != "));
        go_quote(b, c->wont_fix_resolution);
        buf_add_str(b, STR(") and "));
    }
    if (firing && c->reopen_transition.n > 0 && minutes > 0)
        buf_add_fmt(b, "(resolutiondate is EMPTY OR resolutiondate >= -%lldm) and ",
                    (long long)minutes);
    else
        buf_add_str(b, STR("statusCategory != Done and "));
    buf_add_str(b, STR("project="));
    go_quote(b, project);
    buf_add_str(b, STR(" and labels="));
    go_quote(b, jira_alert_label(call));
    buf_add_str(b, STR(" order by status ASC,resolutiondate DESC"));
}

/* Returns true if the server is Jira Cloud. With api_type "auto", Cloud is recognized by the host
 * name, which ends in atlassian.net or is api.atlassian.com (used for scoped tokens). */
static bool is_cloud(const struct jira_config *c)
{
    struct str host = url_authority(c->api_url);

    host = str_sub(host, 0, str_find_char(host, ':'));
    return str_eq_c(c->api_type, "cloud") ||
           (str_eq_c(c->api_type, "auto") && (str_eq_nocase(host, STR("api.atlassian.com")) ||
                                              str_ends_nocase(host, STR("atlassian.net"))));
}

/* Returns the URL of the search endpoint. Jira Cloud uses a different path, which exists only in
 * version 3 of the API. */
static struct str search_url(const struct integration_call *call, bool cloud)
{
    static const struct str v2 = STR_INIT("/rest/api/2/");
    struct str url = api_url_for(call, cloud ? STR("search/jql") : STR("search"));
    size_t at = str_find(url, v2);

    if (!cloud || at == url.n)
        return url;
    return arena_fmt(call->arena, STR_FMT "/rest/api/3/" STR_FMT, STR_ARG(str_sub(url, 0, at)),
                     STR_ARG(str_sub(url, at + v2.n, url.n)));
}

#define KEPT_ISSUE "issueId"

/* Names the previously created issue in the search request. Otherwise, Jira Cloud finds new or
 * changed issues only after a delay. */
static void put_reconciled(struct json_writer *w, const struct flow *f)
{
    if (!f->cloud || f->created == 0)
        return;
    json_key_array(w, "reconcileIssues");
    json_add_u64(w, f->created);
    json_close_array(w);
}

static int search(const struct integration_call *call, const struct flow *f,
                  struct engine_send *ret, struct err *err)
{
    struct str body = STR_EMPTY;
    struct buf b = BUF_UP_TO(MESSAGE_BYTES_MAX), jql CLEARED = BUF_UP_TO(MESSAGE_BYTES_MAX);
    struct json_writer w = {.out = &b};
    int r;

    add_jql(&jql, call, f->firing, f->project);
    json_open_object(&w);
    json_put_raw(&w, "fields", STR("[\"status\"]"));
    JSON_PUT(&w, KV("jql", buf_str(&jql)), KV("maxResults", 2));
    put_reconciled(&w, f);
    json_close_object(&w);
    r = message_body(&b, call->arena, &body, err);
    *ret = request(call, "POST", search_url(call, f->cloud), body);
    return r;
}

int jira_build(struct integration_call *call, struct engine_send *ret, struct err *err)
{
    const struct jira_config *c = call->config;
    struct flow *f = ARENA_NEW(call->arena, struct flow);
    struct message m;

    call->flow = f;
    f->firing = !call->notice->resolved;
    message_init(&m, call);
    f->project = message_address(&m, "project", c->project);
    if (message_check(&m, err) < 0)
        return err_wrap(err,
                        "failed to look up existing issues: invalid project template or value");
    f->issue_failed = jira_make_issue(&m, &f->issue, &f->issue_err);
    if (f->issue_failed == -E2BIG) { /* The caller rebuilds the message with fewer alerts. */
        *err = f->issue_err;
        return f->issue_failed;
    }
    f->cloud = is_cloud(c);
    if (!str_to_u64(labels_get(call->receiver_data, STR(KEPT_ISSUE)), &f->created))
        f->created = 0;
    return search(call, f, ret, err);
}

/* ---- handling responses ---- */

static struct integration_result invalid_response(struct integration_call *call, const char *prefix)
{
    return message_failure(call->arena, VERDICT_GIVE_UP, "other",
                           "%sJira returned a response in an unexpected format", prefix);
}

static bool is_object_or_null(const struct json_view *o)
{
    return o == NULL || json_view_is(o, JSON_OBJECT);
}

static bool read_status(const struct json_view *fields, struct flow *f)
{
    const struct json_view *status = json_view_find_nocase(fields, "status");
    const struct json_view *category = json_view_find_nocase(status, "statusCategory");
    struct str key;

    if (!is_object_or_null(fields) || !is_object_or_null(status) || !is_object_or_null(category) ||
        !message_response_string(category, "key", &key))
        return false;
    f->has_status = status != NULL;
    f->done = str_eq_c(key, "done");
    return true;
}

/* Reads the first issue of a search response into *f, if there is one. Returns false if the
 * response is malformed. */
static bool read_issue(struct integration_call *call, const struct json_view *response,
                       struct flow *f)
{
    const struct json_view *list = json_view_find_nocase(response, "issues"), *first;
    struct str key;

    if (list == NULL)
        return true;
    if (!json_view_is(list, JSON_ARRAY))
        return false;
    if (json_view_count(list) == 0)
        return true;
    first = &list->v[0];
    if (!json_view_is(first, JSON_OBJECT) || !message_response_string(first, "key", &key) ||
        key.n == 0 || !read_status(json_view_find_nocase(first, "fields"), f))
        return false;
    f->found = true;
    f->raw_key = arena_str(call->arena, key);
    f->key = url_segment(call->arena, f->raw_key);
    /* Reject "." and "..", because they would change the path of later requests. */
    return !str_eq_c(f->key, ".") && !str_eq_c(f->key, "..");
}

static struct str issue_path(struct integration_call *call, const struct flow *f, const char *more)
{
    return api_url_for(call, arena_fmt(call->arena, "issue/" STR_FMT "%s", STR_ARG(f->key), more));
}

static struct str write_error_prefix(struct integration_call *call, const struct flow *f)
{
    struct buf b = BUF_EMPTY;

    buf_add_fmt(&b, "failed to %s request to ", f->found ? "PUT" : "POST");
    go_quote(&b, f->found ? arena_fmt(call->arena, "issue/" STR_FMT, STR_ARG(f->raw_key))
                          : STR("issue"));
    buf_add_str(&b, STR(": "));
    return buf_take(&b, call->arena);
}

static struct integration_result next_step(struct flow *f, enum step step)
{
    f->step = step;
    return (struct integration_result){.verdict = VERDICT_NEXT};
}

static struct integration_result write_issue(struct integration_call *call, struct flow *f,
                                             struct engine_send *next)
{
    const struct jira_issue_body *b = f->without_priority ? &f->issue.plain : &f->issue.whole;

    *next = f->found ? request(call, "PUT", issue_path(call, f, ""), b->updated)
                     : request(call, "POST", api_url_for(call, STR("issue")), b->created);
    return next_step(f, STEP_WRITE);
}

static struct integration_result after_search(struct integration_call *call, struct flow *f,
                                              const struct engine_delivery *d,
                                              struct engine_send *next)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *response = NULL;
    bool good =
        message_parse_response(d, true, scratch, &response) && read_issue(call, response, f);

    if (!good)
        return invalid_response(call, "failed to look up existing issues: ");
    if (!f->found && !f->firing)
        return (struct integration_result){.verdict = VERDICT_SENT};
    if (f->issue_failed < 0) {
        struct integration_result j =
            message_failure(call->arena, VERDICT_GIVE_UP, "other", "%s", f->issue_err.text);

        return f->issue_failed == -EDOM ? message_wrap(j, call->arena, write_error_prefix(call, f))
                                        : j;
    }
    return write_issue(call, f, next);
}

/* Repeats the search at the Jira Cloud endpoint if the other endpoint returned 410 Gone, which
 * happens for a Cloud site with a custom domain. Returns true if *next holds the new request. */
static bool retry_search_on_cloud(const struct integration_call *call, struct flow *f,
                                  const struct engine_delivery *d, struct engine_send *next)
{
    const struct jira_config *c = call->config;
    struct err err;

    if (d->status != 410 || f->cloud || !str_eq_c(c->api_type, "auto"))
        return false;
    f->cloud = true;
    return search(call, f, next, &err) == 0;
}

/* Repeats a rejected search without naming the previously created issue, which may have been
 * deleted. Returns true if *next holds the new request. */
static bool search_without_created(struct integration_call *call, struct flow *f,
                                   const struct engine_delivery *d, struct engine_send *next)
{
    struct err err;

    if (d->status != 400 || !f->cloud || f->created == 0)
        return false;
    f->created = 0;
    call->receiver_data = (struct labels){0};
    return search(call, f, next, &err) == 0;
}

static void save_created_id(struct integration_call *call, const struct engine_delivery *d)
{
    struct str id = STR_EMPTY;
    const struct message_member member = {"id", MESSAGE_TEXT, &id};
    struct label *v = ARENA_NEW(call->arena, struct label);
    uint64_t number;
    struct err err;

    if (message_read_response(call, d->body, &member, 1, &err) < 0 || !str_to_u64(id, &number))
        return;
    *v = (struct label){STR(KEPT_ISSUE), id};
    call->receiver_data = (struct labels){.v = v, .n = 1};
}

/* Returns true if Jira rejected the priority. Each project defines its own priorities, and an issue
 * without a priority is better than no issue. */
static bool is_priority_rejected(const struct integration_call *call, const struct flow *f,
                                 const struct engine_delivery *d)
{
    struct str why = STR_EMPTY;
    struct err err;
    const struct message_member member = {"errors/priority", MESSAGE_TEXT, &why};

    return d->status == 400 && !f->without_priority &&
           message_read_response(call, d->body, &member, 1, &err) == 0 && why.n > 0;
}

static struct integration_result after_write(struct integration_call *call, struct flow *f,
                                             struct engine_send *next)
{
    const struct jira_config *c = call->config;

    f->transition = f->firing ? c->reopen_transition : c->resolve_transition;
    if (!f->has_status || f->firing != f->done || f->transition.n == 0)
        return (struct integration_result){.verdict = VERDICT_SENT};
    *next = request(call, "GET", issue_path(call, f, "/transitions"), STR_EMPTY);
    return next_step(f, STEP_FIND_TRANSITION);
}

/* Stores the ID of the first transition named f->transition in *ret, which is left unchanged if
 * there is none. Returns false if the response is malformed. */
static bool read_transition(const struct json_view *response, const struct flow *f, struct str *ret)
{
    const struct json_view *list = json_view_find_nocase(response, "transitions");
    bool found = false;

    if (list != NULL && !json_view_is(list, JSON_ARRAY))
        return false;
    JSON_VIEW_EACH (list, it) {
        const struct json_view *o = json_view_nonnull(it);
        struct str id, name;

        if (!is_object_or_null(o) || !message_response_string(o, "id", &id) ||
            !message_response_string(o, "name", &name))
            return false;
        if (!found && str_eq(name, f->transition)) {
            *ret = id;
            found = true;
        }
    }
    return true;
}

static struct str transition_body(struct integration_call *call, struct str id)
{
    struct buf b = BUF_UP_TO(MESSAGE_BYTES_MAX);
    struct json_writer w = {.out = &b};

    json_open_object(&w);
    json_key(&w, "transition");
    JSON_OBJECT(&w, KV("id", id));
    json_close_object(&w);
    buf_add_char(&b, '\n');
    return buf_take(&b, call->arena);
}

static struct integration_result after_transitions(struct integration_call *call, struct flow *f,
                                                   const struct engine_delivery *d,
                                                   struct engine_send *next)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *response = NULL;
    struct str id = STR_EMPTY;
    bool good =
        message_parse_response(d, true, scratch, &response) && read_transition(response, f, &id);

    id = arena_str(call->arena, id);
    if (!good)
        return invalid_response(call, "");
    if (id.n == 0)
        return message_failure(call->arena, VERDICT_GIVE_UP, "other",
                               "can't find transition " STR_FMT " for issue " STR_FMT,
                               STR_ARG(f->transition), STR_ARG(f->raw_key));
    *next = request(call, "POST", issue_path(call, f, "/transitions"), transition_body(call, id));
    return next_step(f, STEP_TRANSITION);
}

struct integration_result jira_handle_response(struct integration_call *call,
                                               const struct engine_delivery *d,
                                               struct engine_send *next)
{
    struct integration_result j = message_classify_response(call, d, NULL, d->body);
    struct flow *f = call->flow;
    bool good = j.verdict == VERDICT_SENT;

    switch (f->step) {
    case STEP_SEARCH:
        if (retry_search_on_cloud(call, f, d, next) || search_without_created(call, f, d, next))
            return next_step(f, STEP_SEARCH);
        return good ? after_search(call, f, d, next)
                    : message_wrap(
                          j, call->arena,
                          STR("failed to look up existing issues: HTTP request to JIRA API: "));
    case STEP_WRITE:
        if (is_priority_rejected(call, f, d)) {
            f->without_priority = true;
            return write_issue(call, f, next);
        }
        if (good && !f->found)
            save_created_id(call, d);
        return good ? after_write(call, f, next)
                    : message_wrap(j, call->arena, write_error_prefix(call, f));
    case STEP_FIND_TRANSITION:
        return good ? after_transitions(call, f, d, next) : j;
    case STEP_TRANSITION:
        break;
    }
    return j;
}

/* Only a search is retried if it gets no response, because at any later step the issue may already
 * have been written. */
bool jira_is_final_unanswered(const struct integration_call *call)
{
    const struct flow *f = call->flow;

    return f->step != STEP_SEARCH;
}
