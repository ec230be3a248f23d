#include "common/base/arrays.h"
#include "common/base/ascii_and_encodings.h"
#include "common/base/rand.h"
#include "common/base/text/search.h"
#include "common/core/integrations/secret_redaction.h"
#include "common/core/integrations/service_limits.h"

#include <errno.h>

/* Maximum number of alerts kept if a message with all alerts is too large. */
#define REDUCED_ALERTS_MAX 1000
#define BODY_BYTES_CHEAP MIB(1)
#define FEW_ALERTS 5
/* Above this size, a body is assumed not to be read by people. */
#define HUMAN_BODY_BYTES_MAX KIB(64)
#define LONG_TEXT 512
#define JITTER_RANGE_MIN_MS 2000

/* ---- service table lookup (see service_limits.h) ---- */

static const struct service *find_in(const struct service *rows, const char *name)
{
    while (rows->name != NULL && strcmp(rows->name, name) != 0)
        rows++;
    return rows->name != NULL ? rows : NULL;
}

const struct service *service_find(const char *name)
{
    static const struct service unknown = {.name = ""};
    const struct service *ret = find_in(services_chat, name);

    if (ret == NULL)
        ret = find_in(services_incident, name);
    return ret != NULL ? ret : &unknown;
}

struct str service_value(const struct integration_call *c, const char *name, struct str rendered)
{
    const struct service_value *w = c->service->words;

    for (; w != NULL && w->name != NULL; w++) {
        if (strcmp(w->name, name) == 0 &&
            (w->rendered == NULL || str_eq_nocase(rendered, str_from(w->rendered))))
            return str_from(w->accepted);
    }
    return rendered;
}

/* ---- request headers ---- */

static bool has_header(const struct engine_send *s, const char *name)
{
    for (size_t i = 0; i < ENGINE_SEND_HEADERS_MAX && s->headers[i].name != NULL; i++) {
        if (strcmp(s->headers[i].name, name) == 0)
            return true;
    }
    return false;
}

static void add_user_agent(const struct integration_call *c, struct engine_send *s)
{
    if (s->mail == NULL && c->env->version.n > 0 && !has_header(s, "User-Agent"))
        message_add_header(s, "User-Agent",
                           arena_fmt(c->arena, "Alertmanager/" STR_FMT, STR_ARG(c->env->version)));
}

/* ---- oversized messages ---- */

/* Describes how much of a notice goes into the message. */
struct part {
    size_t alerts_n;
    size_t text_max; /* Maximum bytes per label or annotation value, or 0 for no limit. */
};

static int build_part(const struct integration *in, struct integration_call *c, struct part p,
                      struct engine_send *ret, struct err *err)
{
    int r;

    *ret = (struct engine_send){0};
    c->notice = c->whole;
    if (p.alerts_n < c->whole->alerts_n || p.text_max > 0)
        c->notice = notice_abridged(c->whole, p.alerts_n, p.text_max, c->arena);
    c->text_max = p.text_max;
    c->truncated = p.text_max > 0 || c->brevity.text_bytes_max > 0;
    c->brevity.used = (struct brevity_usage){0};
    c->brevity.omits[EXTRA_RUNBOOK] |= p.text_max > 0; /* The annotation may be truncated. */
    c->ignored_error = STR_EMPTY;
    c->counted = false;
    r = in->build(c, ret, err);
    c->notice = c->whole;
    c->omitted_alerts = c->whole->alerts_n - p.alerts_n;
    c->body_bytes = ret->body.n;
    if (r == 0 && c->service->body_bytes_max > 0 && ret->body.n > c->service->body_bytes_max)
        r = err_set(err, -E2BIG, "the message is too large (maximum %zu bytes)",
                    c->service->body_bytes_max);
    return r;
}

/* Shrinks *p after a message was too large. It first reduces the number of alerts, and once a
 * single alert is left, it shortens that alert's labels and annotations. Returns false if nothing
 * more can be removed. */
static bool make_smaller(struct part *p)
{
    static const size_t texts[] = {4096, 1024, 256};

    if (p->alerts_n > 1) {
        p->alerts_n = p->alerts_n > REDUCED_ALERTS_MAX ? REDUCED_ALERTS_MAX : (p->alerts_n + 1) / 2;
        return true;
    }
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
        if (p->text_max == 0 || texts[i] < p->text_max) {
            p->text_max = texts[i];
            return true;
        }
    }
    return false;
}

/* Adds as many alerts to the message as will fit. On entry, *ret holds a message with p.alerts_n
 * alerts, and `too_many` alerts are known not to fit. The binary search between the two stops when
 * bodies become expensive to build, or when it could add less than one eighth more alerts. */
static void add_alerts(const struct integration *in, struct integration_call *c, struct part p,
                       size_t too_many, struct engine_send *ret)
{
    struct integration_call best = *c;

    while (c->body_bytes <= BODY_BYTES_CHEAP && too_many - p.alerts_n > 1 + p.alerts_n / 8) {
        struct part more = {.alerts_n = p.alerts_n + (too_many - p.alerts_n) / 2,
                            .text_max = p.text_max};
        struct engine_send s;
        struct err err;

        if (build_part(in, c, more, &s, &err) == 0) {
            best = *c;
            *ret = s;
            p = more;
        } else {
            too_many = more.alerts_n;
        }
    }
    *c = best;
}

/* Builds the largest message, up to the size given by `p`, that fits the service's limits. */
static int build_largest(const struct integration *in, struct integration_call *c, struct part p,
                         struct engine_send *ret, struct err *err)
{
    const struct part whole = p;
    bool listed = true;
    size_t too_many = 0;
    int r;

    while ((r = build_part(in, c, p, ret, err)) == -E2BIG) {
        if (brevity_increase(&c->brevity))
            continue;
        too_many = p.alerts_n;
        if (listed && c->list_never_shrinks) {
            listed = false;
            p = whole;
        } else if (!make_smaller(&p)) {
            break;
        }
    }
    /* Send the oversized body, because the service may accept it anyway. */
    if (r == -E2BIG && ret->body.n > 0)
        r = 0;
    if (r == 0 && too_many > p.alerts_n)
        add_alerts(in, c, p, too_many, ret);
    return r;
}

static bool has_longer_annotation(const struct notice *n, size_t bytes)
{
    for (size_t i = 0; i < n->alerts_n; i++) {
        LABELS_EACH (&n->alerts[i].annotations, it) {
            if (it->value.n > bytes)
                return true;
        }
    }
    return false;
}

/* Rebuilds the message with truncated labels and annotations if only a few alerts fit, and keeps
 * the result if it has more alerts. This stops one verbose alert from crowding out the others. */
static void truncate_to_fit_more_alerts(const struct integration *in, struct integration_call *c,
                                        struct engine_send *ret)
{
    struct integration_call before = *c;
    struct engine_send s;
    struct err err;

    if (c->whole->alerts_n - c->omitted_alerts >= FEW_ALERTS || c->text_max > 0 ||
        c->body_bytes > HUMAN_BODY_BYTES_MAX || !has_longer_annotation(c->whole, LONG_TEXT))
        return;
    if (build_largest(in, c, (struct part){c->whole->alerts_n, LONG_TEXT}, &s, &err) == 0 &&
        c->omitted_alerts < before.omitted_alerts)
        *ret = s;
    else
        *c = before;
}

/* Rebuilds the message with fallback text after a template has failed, so that the recipient still
 * gets the alerts and also sees the template error. `r` and *err are the result of the build
 * without fallback text. */
static int build_with_fallbacks(const struct integration *in, struct integration_call *c,
                                struct part p, int r, struct engine_send *ret, struct err *err)
{
    struct err other;
    int fallback_rc;

    c->use_fallbacks = true;
    fallback_rc = build_largest(in, c, p, ret, &other);
    if (fallback_rc < 0 && r == 0)
        *err = other;
    else if (fallback_rc < 0)
        return r; /* Keep the first error, because the failed template is the root cause. */
    c->ignored_error = c->template_error;
    return fallback_rc;
}

static int build_notice(const struct integration *in, struct integration_call *c,
                        struct engine_send *ret, struct err *err)
{
    struct part p = {.alerts_n = c->notice->alerts_n - c->omitted_alerts, .text_max = c->text_max};
    int r;

    c->integration = in;
    c->template_error = c->address_error = c->address = STR_EMPTY;
    c->escalates_ms = in->keeps_pages ? TIME_NEVER : 0;
    c->use_fallbacks = c->to_former_key = false;
    c->service = service_find(in->name);
    c->whole = c->notice;
    c->oversized_list_bytes = 0;
    c->list_never_shrinks = false;
    c->brevity = (struct message_brevity){0};
    r = build_largest(in, c, p, ret, err);
    if (c->template_error.n > 0)
        r = build_with_fallbacks(in, c, p, r, ret, err);
    else if (r == 0 && c->omitted_alerts > 0)
        truncate_to_fit_more_alerts(in, c, ret);
    if (r >= 0 && c->address_error.n > 0)
        r = err_set(err, -ENXIO, STR_FMT, STR_ARG(c->address_error));
    if (r != 0)
        c->omitted_alerts = 0;
    if (r == 0)
        add_user_agent(c, ret);
    return r;
}

/* A repeat whose address has changed is a new page, because the new recipient has no open one. */
int integration_build(const struct integration *in, struct integration_call *c,
                      struct engine_send *ret, struct err *err)
{
    const struct notice_page *page = c->notice->page;
    int r = build_notice(in, c, ret, err);
    struct notice_page *new_page;
    struct notice *notice;

    c->continues_open_page = page != NULL && page->repeats_open;
    if (!c->continues_open_page || r < 0 || str_eq(c->address, page->address))
        return r;
    new_page = arena_copy(c->arena, page, sizeof(*page));
    new_page->key = new_page->address = STR_EMPTY;
    new_page->repeats_open = c->continues_open_page = false;
    notice = arena_copy(c->arena, c->notice, sizeof(*notice));
    notice->page = new_page;
    c->notice = notice;
    return build_notice(in, c, ret, err);
}

/* ---- classifying error responses ---- */

/* Default meanings of HTTP status codes, used if no rule of the service matches (RFC 9110 §15.5,
 * RFC 6585 §4). */
static const struct service_error_rule default_rules[] = {
    {.status = 408, .meaning = SERVICE_TEMPORARY},
    {.status = 413, .meaning = SERVICE_TOO_LARGE},
    {.status = 429, .meaning = SERVICE_TEMPORARY},
};

static bool is_number_char(struct str s, size_t at)
{
    return at < s.n && (s.p[at] == '.' || ascii_is_digit(s.p[at]));
}

/* Returns true if `body` contains `words`. A numeric code must not be part of a longer number, so
 * that 5.3.4 does not match the address 10.5.3.4. */
static bool body_contains(struct str body, struct str words)
{
    bool number = is_number_char(words, 0);

    for (size_t i = 0; i + words.n <= body.n; i++) {
        if (str_starts(str_sub(body, i, body.n), words) &&
            !(number &&
              (is_number_char(body, i + words.n) || (i > 0 && is_number_char(body, i - 1)))))
            return true;
    }
    return false;
}

static bool rule_matches(const struct service_error_rule *a, const struct engine_delivery *d)
{
    return (a->status == 0 || a->status == d->status) &&
           (a->words == NULL || body_contains(d->body, str_from(a->words)));
}

enum service_meaning service_meaning(const struct service *s, const struct engine_delivery *d)
{
    for (size_t i = 0;
         i < ARRAY_SIZE(s->error_rules) && s->error_rules[i].meaning != SERVICE_NO_RULE; i++) {
        if (rule_matches(&s->error_rules[i], d))
            return s->error_rules[i].meaning;
    }
    for (size_t i = 0; i < ARRAY_SIZE(default_rules); i++) {
        if (rule_matches(&default_rules[i], d))
            return default_rules[i].meaning;
    }
    return SERVICE_NO_RULE;
}

static bool number_in_json(const struct engine_delivery *d, struct str path, double *ret)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL, *at;
    char name[64];
    struct str key;
    bool found;

    if (!message_parse_response(d, true, scratch, &o))
        return false;
    for (at = o; at != NULL && str_split(&path, '/', &key);) {
        str_copy(name, sizeof(name), key);
        at = json_view_find_nocase(at, name);
    }
    found = json_view_is(at, JSON_NUMBER);
    if (found)
        *ret = json_view_double(at);
    return found;
}

static bool number_after(struct str text, struct str words, double *ret)
{
    size_t digits = 0;
    uint64_t n;

    text = str_sub(text, str_find(text, words) + words.n, text.n);
    while (digits < text.n && ascii_is_digit(text.p[digits]))
        digits++;
    if (!str_to_u64(str_sub(text, 0, digits), &n))
        return false;
    *ret = (double)n;
    return true;
}

int64_t service_wait_ms(const struct service *s, const struct engine_delivery *d)
{
    const struct service_wait *w = &s->wait;
    double n = -1;
    bool found = (w->member != NULL && number_in_json(d, str_from(w->member), &n)) ||
                 (w->after != NULL && number_after(d->body, str_from(w->after), &n));

    if (!found || !(n >= 0))
        return max_i64(d->retry_after_ms, w->least_ms);
    if (w->whole_ms_above == 0 || n <= (double)w->whole_ms_above || n > (double)(int64_t)n)
        n *= (double)w->unit_ms;
    return max_i64(n < (double)MS_PER_DAY ? (int64_t)(n + 0.999) : MS_PER_DAY, w->least_ms);
}

/* ---- handling responses ---- */

/* Builds a smaller version of the rejected message into *next, as the next request of this attempt.
 * Returns false if the message cannot be made smaller. */
static bool build_smaller_request(const struct integration *in, struct integration_call *c,
                                  struct engine_send *next)
{
    struct part p = {.alerts_n = c->whole->alerts_n - c->omitted_alerts, .text_max = c->text_max};
    size_t rejected_bytes = c->body_bytes;
    struct err err = {0};

    while (brevity_increase(&c->brevity) || make_smaller(&p)) {
        c->flow = NULL;
        if (build_part(in, c, p, next, &err) == 0 && c->body_bytes < rejected_bytes)
            return true;
    }
    return false;
}

/* Adds random jitter to a retry delay, so that requests waiting for the same service are not all
 * retried at the same moment. */
static int64_t add_jitter(const struct integration_call *c, int64_t delay_ms)
{
    if (delay_ms <= 0 || c->env->rand == NULL)
        return max_i64(delay_ms, 0);
    return delay_ms + rand_between(c->env->rand, 0, max_i64(delay_ms / 2, JITTER_RANGE_MIN_MS));
}

/* Applies the service's error rules to the result `j` of a rejected request, and returns the
 * adjusted result. */
static struct integration_result apply_error_rules(const struct integration *in,
                                                   struct integration_call *c,
                                                   const struct engine_delivery *d,
                                                   struct integration_result j,
                                                   struct engine_send *next)
{
    switch (service_meaning(c->service, d)) {
    case SERVICE_TOO_LARGE:
        if (build_smaller_request(in, c, next))
            return (struct integration_result){.verdict = VERDICT_NEXT};
        j.verdict = VERDICT_GIVE_UP;
        break;
    case SERVICE_TEMPORARY:
        j.verdict = VERDICT_RETRY;
        /* The handler blamed the message, but the service had a temporary failure. */
        if (d->status / 100 == 2)
            j.reason = "serverError";
        break;
    case SERVICE_PERMANENT:
        j.verdict = VERDICT_GIVE_UP;
        break;
    case SERVICE_NO_RULE:
        break;
    }
    if (j.verdict == VERDICT_RETRY)
        j.delay_ms = add_jitter(c, max_i64(service_wait_ms(c->service, d), j.delay_ms));
    if (j.error.n == 0)
        j.error = arena_fmt(c->arena, "unexpected status code %d", d->status);
    return j;
}

/* Returns true if the response is an HTML page. After a redirect, that is usually the login page of
 * an authenticating proxy, because APIs redirect to machine-readable content. The body is checked
 * too, because many servers label any text as HTML. */
static bool is_web_page(const struct engine_delivery *d)
{
    return (str_starts_nocase(d->content_type, STR("text/html")) ||
            str_starts_nocase(d->content_type, STR("application/xhtml+xml"))) &&
           str_starts(str_trim(d->body), STR("<"));
}

static struct integration_result classify_delivery(const struct integration *in,
                                                   struct integration_call *c,
                                                   const struct engine_delivery *d,
                                                   struct engine_send *next)
{
    bool is_final = in->is_final_unanswered != NULL && in->is_final_unanswered(c);
    bool incomplete_2xx = d->outcome == SEND_AMBIGUOUS && d->status / 100 == 2;
    struct integration_result unanswered = {.verdict = is_final ? VERDICT_GIVE_UP : VERDICT_RETRY,
                                            .delay_ms = add_jitter(c, c->service->wait.least_ms),
                                            .reason = "other",
                                            .error = d->error};
    struct integration_result j;

    *next = (struct engine_send){0};
    /* For a 413, the status is enough even if the response is incomplete, because the server may
     * stop reading and close the connection. */
    if (d->outcome != SEND_ANSWERED && !incomplete_2xx && d->status != 413)
        return unanswered;
    if (d->redirected_to_other_page && d->status / 100 == 2 && is_web_page(d))
        return message_failure(c->arena, VERDICT_GIVE_UP, message_reason(401),
                               "the request was redirected to a web page, probably a login form, "
                               "so the message was not delivered");
    j = in->handle_response(c, d, next);
    if (incomplete_2xx && j.verdict != VERDICT_SENT && j.verdict != VERDICT_NEXT)
        return unanswered; /* The incomplete body was not enough to confirm success. */
    if (j.verdict == VERDICT_RETRY || j.verdict == VERDICT_GIVE_UP)
        j = apply_error_rules(in, c, d, j, next);
    if (j.verdict == VERDICT_NEXT) {
        c->body_bytes = next->body.n;
        add_user_agent(c, next);
    }
    return j;
}

struct integration_result integration_handle_response(const struct integration *in,
                                                      struct integration_call *c,
                                                      const struct engine_delivery *d,
                                                      struct engine_send *next)
{
    struct integration_result j = classify_delivery(in, c, d, next);

    j.error = secrets_redact(in, c, j.error);
    j.partial_failure = secrets_redact(in, c, j.partial_failure);
    return j;
}

static const struct engine_mail *copy_mail(const struct engine_mail *m, struct arena *a)
{
    struct engine_mail *ret = ARENA_NEW(a, struct engine_mail);
    struct str *to = ARENA_ARRAY(a, struct str, m->to_n);

    *ret = *m;
    ret->host = arena_str(a, m->host);
    ret->port = arena_str(a, m->port);
    ret->hello = arena_str(a, m->hello);
    ret->username = arena_str(a, m->username);
    ret->identity = arena_str(a, m->identity);
    ret->password = arena_str(a, m->password);
    ret->secret = arena_str(a, m->secret);
    ret->from = arena_str(a, m->from);
    for (size_t i = 0; i < m->to_n; i++)
        to[i] = arena_str(a, m->to[i]);
    ret->to = to;
    return ret;
}

struct engine_send integration_copy_send(const struct engine_send *s, struct arena *a)
{
    struct engine_send ret = *s;

    ret.url = arena_str(a, s->url);
    ret.body = arena_str(a, s->body);
    for (size_t i = 0; i < ENGINE_SEND_HEADERS_MAX && s->headers[i].name != NULL; i++)
        ret.headers[i].value = arena_str(a, s->headers[i].value);
    if (s->mail != NULL)
        ret.mail = copy_mail(s->mail, a);
    return ret;
}
