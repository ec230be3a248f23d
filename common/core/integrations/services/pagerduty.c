/* The PagerDuty integration. It uses Events API v1 if a service key is set, and v2 otherwise.
 * Alertmanager uses one struct for both versions, so v1 events also contain the empty v2 fields
 * event_action and payload. */
#include "common/base/arrays.h"
#include "common/core/integrations/field_sanitizers.h"
#include "common/core/integrations/page_details.h"
#include "common/core/integrations/pinned_destination.h"
#include "common/core/integrations/services/pagerduty_settings.h"

#include <errno.h>

#define V1_URL "https://events.pagerduty.com/generic/2010-04-15/create_event.json"

static bool is_v1(const struct pagerduty_config *c)
{
    return c->service_key.n > 0 || c->service_key_file.n > 0;
}

/* ---- building the event ---- */

/* The rendered fields of an event. They are all rendered before any JSON is written, and the
 * rendering order determines which error is reported. */
struct event {
    const struct pagerduty_config *config;
    bool v1;
    bool resolved, acked;
    struct str summary, key, client, client_url;
    struct str source, severity, class, component, group; /* API v2 only. */
    const struct pagerduty_image *images; /* Images and links exist only in API v2. */
    const struct pagerduty_link *links;
    size_t images_n, links_n; /* Numbers of images and links that have a valid URL. */
    struct str details;       /* Encoded as JSON. */
    struct str dedup_key;
};

/* Adjusts the details of a message that omits alerts. The default firing and resolved counts are
 * rendered from all alerts, and a truncated_alerts detail is added. */
static const struct yaml_node *with_total_counts(struct message *m, const struct yaml_node *details)
{
    static const struct str counts[] = {STR_INIT("{{ .Alerts.Firing | len }}"),
                                        STR_INIT("{{ .Alerts.Resolved | len }}")};
    const struct notice *n = m->call->notice;
    struct arena *a = m->call->arena;
    struct yaml_node *ret, *count;

    if (n->truncated_alerts == 0)
        return details;
    ret = pagerduty_details_copy(a, details, 1);
    for (size_t i = 0; i < details->n; i++) {
        if (!str_eq(details->items[i]->text, counts[0]) &&
            !str_eq(details->items[i]->text, counts[1]))
            continue;
        ret->items[i] = arena_copy(a, details->items[i], sizeof(struct yaml_node));
        ret->items[i]->text = message_text_all_alerts(m, details->items[i]->text);
    }
    count = pagerduty_details_add(a, ret, "truncated_alerts",
                                  arena_fmt(a, "%zu", n->truncated_alerts).p);
    count->quoted = false; /* It is sent as a number. */
    return ret;
}

/* Appends a page's incident fields to the details, except for names that are already present. */
static const struct yaml_node *with_page_fields(const struct message *m,
                                                const struct yaml_node *details)
{
    struct page_field incident_fields[PAGE_FIELDS_MAX];
    size_t n = page_fields(m->call->notice, incident_fields);
    struct arena *a = m->call->arena;
    struct yaml_node *ret;

    if (n == 0)
        return details;
    ret = pagerduty_details_copy(a, details, n);
    for (size_t i = 0; i < n; i++) {
        if (yaml_find(details, incident_fields[i].name) == NULL)
            pagerduty_details_add(a, ret, incident_fields[i].name, incident_fields[i].value);
    }
    return ret;
}

static int render_details(struct integration_call *call, const struct pagerduty_config *c,
                          struct str *ret, struct err *err)
{
    struct message m;
    struct buf b CLEARED = BUF_UP_TO(MESSAGE_BYTES_MAX);
    struct json_writer w = {.out = &b};
    int r;

    message_init(&m, call);
    r = message_render_nested(&m, with_page_fields(&m, with_total_counts(&m, c->details)),
                              MESSAGE_KEYS_LITERAL, &w, err);
    if (r == 0 && b.overflow)
        r = err_set(err, -E2BIG, "the details are too large (maximum %zu bytes)",
                    MESSAGE_BYTES_MAX);
    if (r == -EDOM)
        r = err_wrap(err, "failed to encode PagerDuty message");
    else if (r < 0)
        r = err_wrap(err, "failed to render details");
    else
        *ret = arena_str(call->arena, buf_str(&b));
    return r;
}

static void render_images(struct message *m, struct event *e)
{
    const struct pagerduty_image *from = e->config->images.v;
    size_t n = e->config->images.n;
    struct pagerduty_image *to = ARENA_ARRAY(m->call->arena, struct pagerduty_image, n);

    for (size_t i = 0; i < n; i++) {
        struct pagerduty_image *image = &to[e->images_n];

        image->src = required_https(message_text_all_alerts(m, from[i].src));
        image->alt = message_text_all_alerts(m, from[i].alt);
        image->href = required_url(message_text_all_alerts(m, from[i].href));
        e->images_n += image->src.n > 0;
    }
    e->images = to;
}

static void render_links(struct message *m, struct event *e)
{
    const struct pagerduty_link *from = e->config->links.v;
    size_t n = e->config->links.n;
    struct pagerduty_link *to = ARENA_ARRAY(m->call->arena, struct pagerduty_link, n);

    for (size_t i = 0; i < n; i++) {
        struct pagerduty_link *link = &to[e->links_n];

        link->href = required_url(message_text_all_alerts(m, from[i].href));
        link->text = message_text_all_alerts(m, from[i].text);
        e->links_n += link->href.n > 0;
    }
    e->links = to;
}

static int render_v1(struct message *m, struct event *e, struct err *err)
{
    const struct pagerduty_config *c = e->config;
    struct str key = STR_EMPTY;

    e->summary = required_text(m, "description", c->description);
    if (message_secret(m->call, c->service_key, c->service_key_file, &key, err) < 0)
        return err_wrap(err, "failed to read service key from file");
    e->key = message_service_key(m, "service_key", key);
    if (!e->resolved) {
        e->client = message_text_all_alerts(m, c->client);
        e->client_url = required_url(message_text_all_alerts(m, c->client_url));
    }
    if (message_check(m, err) < 0)
        return err_wrap(err, "failed to template PagerDuty v1 message");
    return e->key.n > 0 ? 0 : err_set(err, -EINVAL, "service key cannot be empty");
}

static int render_v2(struct message *m, struct event *e, struct err *err)
{
    const struct pagerduty_config *c = e->config;
    struct str key = STR_EMPTY;

    e->summary = required_text(m, "description", c->description);
    if (message_secret(m->call, c->routing_key, c->routing_key_file, &key, err) < 0)
        return err_wrap(err, "failed to read routing key from file");
    e->client = message_text_all_alerts(m, c->client);
    e->client_url = required_url(message_text_all_alerts(m, c->client_url));
    e->key = message_service_key(m, "routing_key", key);
    e->source = message_text_all_alerts(m, page_text(m, c->source,
                                                     TEMPLATE_CALL("pagerduty.default.client"),
                                                     TEMPLATE_CALL("__tocsin_sites")));
    if (unicode_trim(e->source).n == 0)
        e->source = STR("Alertmanager");
    e->severity = page_text(m, c->severity, "error", "{{ .Incident.Severity }}");
    e->severity =
        service_value(m->call, "severity", str_trim(message_text_all_alerts(m, e->severity)));
    e->class = message_text_all_alerts(m, page_text(m, c->class, "", "{{ .Incident.Title }}"));
    e->component = message_text_all_alerts(m, c->component);
    e->group = message_text_all_alerts(m, page_text(m, c->group, "", "{{ .Incident.Team }}"));
    render_images(m, e);
    render_links(m, e);
    if (message_check(m, err) < 0)
        return err_wrap(err, "failed to template PagerDuty v2 message");
    return e->key.n > 0 ? 0 : err_set(err, -EINVAL, "routing key cannot be empty");
}

static void put_payload(struct json_writer *w, const struct event *e, struct str details)
{
    json_key(w, "payload");
    if (e->v1) {
        json_add_null(w);
        return;
    }
    json_open_object(w);
    JSON_PUT(w, KV("summary", e->summary), KV("source", e->source), KV("severity", e->severity));
    json_put_nonempty(w, "class", e->class);
    json_put_nonempty(w, "component", e->component);
    json_put_nonempty(w, "group", e->group);
    json_put_raw(w, "custom_details", details);
    json_close_object(w);
}

static void put_images(struct json_writer *w, const struct event *e)
{
    if (e->images_n == 0)
        return;
    json_key_array(w, "images");
    for (size_t i = 0; i < e->images_n; i++)
        JSON_OBJECT(w, KV("src", e->images[i].src), KV("alt", e->images[i].alt),
                    KV("href", e->images[i].href));
    json_close_array(w);
}

static void put_links(struct json_writer *w, const struct event *e)
{
    if (e->links_n == 0)
        return;
    json_key_array(w, "links");
    for (size_t i = 0; i < e->links_n; i++)
        JSON_OBJECT(w, KV("href", e->links[i].href), KV("text", e->links[i].text));
    json_close_array(w);
}

static void put_event(struct buf *b, const struct event *e, struct str details)
{
    struct str what = e->resolved ? STR("resolve") : e->acked ? STR("acknowledge") : STR("trigger");
    struct json_writer w = {.out = b};

    json_open_object(&w);
    JSON_PUT(&w, KV(e->v1 ? "service_key" : "routing_key", e->key),
             KV(e->v1 ? "incident_key" : "dedup_key", e->dedup_key));
    if (e->v1) {
        json_put_str(&w, "event_type", what);
        json_put_nonempty(&w, "description", e->summary);
    }
    json_put_str(&w, "event_action", e->v1 ? STR_EMPTY : what);
    put_payload(&w, e, details);
    json_put_nonempty(&w, "client", e->client);
    json_put_nonempty(&w, "client_url", e->client_url);
    if (e->v1)
        json_put_raw(&w, "details", details);
    put_images(&w, e);
    put_links(&w, e);
    json_close_object(&w);
}

int pagerduty_build(struct integration_call *call, struct engine_send *ret, struct err *err)
{
    static const struct str too_large =
        STR_INIT("{\"error\":\"Custom details have been removed because the original event exceeds "
                 "the maximum size of 512KB\"}");
    const struct pagerduty_config *c = call->config;
    struct event e = {.config = c,
                      .v1 = is_v1(c),
                      .resolved = call->notice->resolved,
                      .acked = notice_is_ack(call->notice),
                      .dedup_key = message_key(call)};
    struct str body = STR_EMPTY;
    struct message m;
    struct buf b = BUF_UP_TO(MESSAGE_BYTES_MAX);
    int r = render_details(call, c, &e.details, err);

    if (r == -E2BIG && call->text_max > 0) {
        call->truncated = true;
        e.details = too_large;
    } else if (r < 0) {
        return r;
    }
    message_init(&m, call);
    r = e.v1 ? render_v1(&m, &e, err) : render_v2(&m, &e, err);
    if (r < 0)
        return r;
    put_event(&b, &e, e.details);
    /* If the event is still too large with one alert and truncated strings, replace the details
     * with an error message. */
    if (call->text_max > 0 && b.n + 1 > call->service->body_bytes_max) {
        /* The extra byte is the trailing newline. */
        call->truncated = true;
        buf_reset(&b);
        put_event(&b, &e, too_large);
    }
    r = message_body(&b, call->arena, &body, err);
    *ret = message_post_json(e.v1 ? STR(V1_URL) : c->url, body, c->http_config);
    ret->timeout_ms = max_i64(c->timeout_ms, 0);
    return r;
}

/* ---- response ---- */

static struct str error_details(struct integration_call *call, const struct engine_delivery *d)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL;
    struct str status, message, errors, ret = STR_EMPTY;

    if (d->status != 400 || !message_parse_response(d, false, scratch, &o))
        return STR_EMPTY;
    if (message_response_string(o, "status", &status) &&
        message_response_string(o, "message", &message) &&
        message_response_strings(o, "errors", ",", call->arena, &errors))
        ret = arena_fmt(call->arena, STR_FMT ": " STR_FMT, STR_ARG(message), STR_ARG(errors));
    return ret;
}

struct integration_result pagerduty_handle_response(struct integration_call *call,
                                                    const struct engine_delivery *d,
                                                    struct engine_send *next UNUSED)
{
    static const int retry_v1[] = {403, 0};
    bool v1 = is_v1(call->config);
    struct integration_result j =
        message_classify_response(call, d, v1 ? retry_v1 : NULL, error_details(call, d));

    if (v1 && j.verdict != VERDICT_SENT)
        j.reason = "other"; /* Alertmanager reports no failure reason for API v1. */
    return j;
}
