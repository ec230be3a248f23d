#include "tests/lib/integration_case.h"

#include "tests/lib/test.h"

#include "common/base/text/time_text.h"
#include "common/core/integrations/services/registry.h"

#define STARTS_WALL_MS 1767225600000 /* 2026-01-01T00:00:00Z */
#define ENDS_WALL_MS (STARTS_WALL_MS + 5 * MS_PER_MIN)
#define NOW_WALL_MS (STARTS_WALL_MS + 10 * MS_PER_MIN)

/* Returns whether the integration exists only in tocsin. The others are loaded as in an
 * Alertmanager file, without tocsin's extensions. */
static bool is_tocsin_only(const char *kind)
{
    size_t n;
    const struct integration *const *all = integrations_all(&n);

    for (size_t i = 0; i < n; i++) {
        if (strcmp(all[i]->name, kind) == 0)
            return all[i]->is_extension;
    }
    return false;
}

static void load(struct integration_case *c, const char *kind, const char *entry,
                 const char *global)
{
    struct str text =
        arena_fmt(c->arena, "global: %s\nreceivers: [{name: team, %s_configs: [%s]}]\n",
                  global != NULL ? global : "{}", kind, entry);
    struct config_report report;
    struct config_loader l = {.arena = c->arena,
                              .errors = &report.errors,
                              .tocsin_format = is_tocsin_only(kind),
                              .global = &c->global};
    struct yaml_node *root;

    config_report_init(&report, STR("am.yml"));
    if (config_report_parse(&report, text, false, c->arena, &root) == 0) {
        am_global_load(&l, yaml_find(root, "global"), &c->global);
        receivers_load(&l, yaml_find(root, "receivers"), &c->receivers);
    }
    if (report.errors.n > 0)
        fail_msg("%s", report.errors.v[0].text);
    config_report_clear(&report);
}

struct integration_case *case_new(const char *kind, const char *entry, const char *global)
{
    struct arena *a = arena_new(0);
    struct integration_case *c = ARENA_NEW(a, struct integration_case);

    c->arena = a;
    load(c, kind, entry, global);
    c->to = &c->receivers.v[0].v[0];
    c->templates = template_set_load(NULL, 0, NULL);
    c->env = (struct integration_env){.templates = c->templates,
                                      .now = {.mono_ms = 1000000, .wall_ms = NOW_WALL_MS},
                                      .version = STR("0.34.0"),
                                      .host = STR("edge.example.org"),
                                      .memory = &c->memory};
    c->call.arena = arena_new(0);
    return c;
}

void case_free(struct integration_case *c)
{
    free(c->memory.text);
    arena_free(c->call.arena);
    secret_files_free(c->files);
    template_set_free(c->templates);
    arena_free(c->arena);
}

void case_set_file(struct integration_case *c, const char *path, const char *content)
{
    struct secret_file f = {.path = str_from(path),
                            .content = str_from(content),
                            .error = content == NULL ? STR("no such file") : STR_EMPTY};

    secret_files_free(c->files);
    c->files = secret_files_new(&f, 1);
    c->env.files = c->files;
}

/* ---- notices ---- */

static struct labels pairs(struct arena *a, const char *const *v, size_t n)
{
    struct label *l = ARENA_ARRAY(a, struct label, n);

    for (size_t i = 0; i < n; i++)
        l[i] = (struct label){str_from(v[2 * i]), str_from(v[2 * i + 1])};
    return (struct labels){.v = l, .n = n};
}

static struct notice_alert alert(struct arena *a, unsigned i, bool resolved, const char *summary)
{
    const char *labels[] = {"alertname", "HighLatency", "instance", arena_fmt(a, "web-%u", i).p,
                            "service",   "checkout",    "severity", "critical"};
    const char *annotations[] = {"runbook_url", "https://runbooks.example.org/latency", "summary",
                                 summary};
    struct notice_alert ret = {.labels = pairs(a, labels, 4),
                               .annotations = pairs(a, annotations, 2),
                               .starts_wall_ms = STARTS_WALL_MS + i * MS_PER_S,
                               .ends_wall_ms = resolved ? ENDS_WALL_MS : WALL_ABSENT,
                               .resolved = resolved,
                               .generator_url =
                                   STR("http://prometheus.example.org/graph?g0.expr=latency")};

    ret.fp = labels_fingerprint(ret.labels);
    return ret;
}

static const char *long_text(struct arena *a)
{
    char *p = arena_alloc(a, 60001);

    for (size_t i = 0; i < 60000; i++)
        p[i] = (char)('a' + i % 26);
    return p;
}

static size_t alerts_of(struct arena *a, enum case_notice which, struct notice_alert *v)
{
    static const char *const bare[] = {"alertname", "Bare"};

    switch (which) {
    case CASE_TWO:
        v[0] = alert(a, 1, false, "Latency is high");
        v[1] = alert(a, 2, true, "Latency is high");
        return 2;
    case CASE_MANY:
        for (unsigned i = 0; i < 120; i++)
            v[i] = alert(a, i, false, "Latency is high");
        return 120;
    case CASE_LONG:
        v[0] = alert(a, 1, false, long_text(a));
        return 1;
    case CASE_UNICODE:
        v[0] = alert(a, 1, false, "延迟 过高 🔥 e\xcc\x81 \xff <b>&\"'");
        return 1;
    case CASE_BARE:
        v[0] = (struct notice_alert){.labels = pairs(a, bare, 1),
                                     .starts_wall_ms = STARTS_WALL_MS,
                                     .ends_wall_ms = WALL_ABSENT};
        v[0].fp = labels_fingerprint(v[0].labels);
        return 1;
    default:
        v[0] = alert(a, 1, which == CASE_RESOLVED, "Latency is high");
        return 1;
    }
}

const struct notice *case_notice(struct integration_case *c, enum case_notice which)
{
    struct arena *a = c->arena;
    struct notice_alert *v = ARENA_ARRAY(a, struct notice_alert, 120);
    struct notice *n = ARENA_NEW(a, struct notice);
    struct label *group = ARENA_ARRAY(a, struct label, 1);

    *n = (struct notice){.receiver = STR("team"),
                         .group_key = STR("{}:{alertname=\"HighLatency\"}"),
                         .alerts = v,
                         .alerts_n = alerts_of(a, which, v),
                         .resolved = which == CASE_RESOLVED,
                         .external_url = STR("http://am.example.org"),
                         .reason = STR("first notification")};
    group[0] = (struct label){STR("alertname"), labels_get(v[0].labels, STR("alertname"))};
    n->group_labels = (struct labels){group, 1};
    n->common_labels = notice_common_labels(v, n->alerts_n, a);
    n->common_annotations = notice_common_annotations(v, n->alerts_n, a);
    return n;
}

/* ---- requests and responses ---- */

int case_build(struct integration_case *c, const struct notice *n)
{
    struct arena *a = c->call.arena;
    struct labels kept = c->call.receiver_data;

    c->call = (struct integration_call){
        .config = c->to->config, .notice = n, .env = &c->env, .arena = a, .receiver_data = kept};
    c->err = (struct err){0};
    return integration_build(c->to->integration, &c->call, &c->send, &c->err);
}

const char *case_request(struct integration_case *c)
{
    const struct engine_send *s = &c->send;
    struct buf b;
    const char *ret;

    buf_init(&b, 0);
    buf_add_fmt(&b, "%s " STR_FMT "\n", s->method, STR_ARG(s->url));
    if (s->content_type != NULL)
        buf_add_fmt(&b, "Content-Type: %s\n", s->content_type);
    for (size_t i = 0; i < ENGINE_SEND_HEADERS_MAX && s->headers[i].name != NULL; i++)
        buf_add_fmt(&b, "%s: " STR_FMT "\n", s->headers[i].name, STR_ARG(s->headers[i].value));
    buf_add_char(&b, '\n');
    buf_add_str(&b, s->body);
    ret = arena_str(c->arena, buf_str(&b)).p;
    buf_clear(&b);
    return ret;
}

struct str case_body(const struct integration_case *c)
{
    return c->send.body;
}

static struct integration_result classify_delivery(struct integration_case *c,
                                                   const struct engine_delivery *d)
{
    struct engine_send next;
    struct integration_result j =
        integration_handle_response(c->to->integration, &c->call, d, &next);

    if (j.verdict == VERDICT_NEXT)
        c->send = next;
    return j;
}

struct integration_result case_answer(struct integration_case *c, int status,
                                      const char *content_type, const char *body)
{
    return classify_delivery(c, &(struct engine_delivery){.outcome = SEND_ANSWERED,
                                                          .status = status,
                                                          .content_type = str_from(content_type),
                                                          .body = str_from(body),
                                                          .retry_after_ms = -1});
}

struct integration_result case_connect_failure(struct integration_case *c)
{
    return classify_delivery(c, &(struct engine_delivery){.outcome = SEND_NOT_SENT,
                                                          .retry_after_ms = -1,
                                                          .error = STR("connection refused")});
}
