#include "common/cli/receivers/receiver_notice.h"

#include "common/base/text/time_text.h"
#include "common/cli/lib/matcher_args.h"
#include "common/cli/lib/time_args.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/zoneinfo.h"
#include "edge/core/config/config.h"
#include "edge/core/standby/pages.h"
#include "global/core/incidents/record/grouping.h"
#include "global/core/incidents/record/incident.h"

#include <errno.h>

#define SAMPLE_NAME "ReceiverTest"
#define TEST_LABEL "receiver_test"
#define TEST_VALUE "TEST"

/* ---- the alert ---- */

static bool is_sample(struct labels labels)
{
    return str_eq_c(labels_get(labels, STR("alertname")), SAMPLE_NAME);
}

static int annotations_of(const struct cli_args *a, bool of_sample, struct arena *arena,
                          struct labels *ret, struct err *err)
{
    const char *v[CLI_GIVEN_MAX], *next;
    size_t n = 0, at = 0;

    if (of_sample || cli_get_given(a, "annotation") == NULL) {
        v[n++] = "summary=Test notification";
        v[n++] =
            "description=This is a test sent by the command tocsinctl receivers test. No action "
            "is needed.";
    }
    while (n < ARRAY_SIZE(v) && (next = cli_next(a, "annotation", &at)) != NULL)
        v[n++] = next;
    return args_labels(v, n, "annotations", MATCHER_FALLBACK, arena, ret, err);
}

static int labels_of(const struct cli_args *a, struct arena *arena, struct labels *ret,
                     struct err *err)
{
    const char **v = ARENA_ARRAY(arena, const char *, a->args_n + 2);
    size_t n = 0;

    v[n++] = "alertname=" SAMPLE_NAME;
    v[n++] = "severity=info";
    for (size_t i = receiver_selection_is_named(a); i < a->args_n; i++)
        v[n++] = a->args[i];
    return args_labels(v, n, "labels", MATCHER_FALLBACK, arena, ret, err);
}

static struct str site_of(const struct receiver_selection *s, struct labels labels)
{
    struct str site = s->edge != NULL ? s->edge->federation->site : labels_get(labels, STR("site"));

    return site.n > 0 ? site : STR("test");
}

/* ---- the page ---- */

/* Returns the base URL for links. An explicit --external.url takes precedence over web_url in the
 * global configuration, which takes precedence over the option's default. */
static struct str link_base_url(const struct cli_args *a, const struct receiver_selection *s)
{
    return s->global != NULL && s->global->web_url.n > 0 && cli_get_given(a, "external.url") == NULL
               ? s->global->web_url
               : str_from(cli_get(a, "external.url"));
}

/* Sets the page's time zone to that of the paged user, or else to the global configuration's time
 * zone. */
static void set_time_zone(const struct receiver_selection *s, struct notice_page *p,
                          struct arena *a)
{
    struct str zone = s->person != NULL ? s->person->user.time_zone : STR_EMPTY, name = STR_EMPTY;

    if (zone.n == 0 && s->global != NULL)
        zone = s->global->time_zone;
    if (zone.n > 0 &&
        zoneinfo_at(zone, p->opened_wall_ms / MS_PER_S, &p->clock_offset_s, &name, cli_zones()))
        p->clock = arena_str(a, name);
}

static void describe_incident(const struct receiver_selection *s, struct labels labels,
                              struct notice_page *p, struct arena *a)
{
    p->title = title_of_labels(labels, a);
    p->severity = labels_get(labels, STR("severity"));
    if (s->global == NULL) {
        p->team = labels_get(labels, STR("team"));
        p->detail = standby_detail(labels);
        p->reason = STR("standby");
        return;
    }
    p->team = team_owner(s->global, labels)->name;
    p->detail = detail_of_labels(rule_for(s->global, labels), p->team, p->title, labels, a);
    p->severity = str_from(severity_name(severity_of(p->severity)));
}

/* The key is constant, so that a test with --resolved closes the previous test. */
static struct notice_page *page_of(const struct receiver_selection *s, const struct notice *n,
                                   struct arena *a)
{
    const struct notice_alert *alert = n->alerts;
    struct notice_page *p = ARENA_NEW(a, struct notice_page);
    struct str *site = ARENA_NEW(a, struct str);

    *site = site_of(s, alert->labels);
    *p = (struct notice_page){.incident = STR("000000000000000000000000"),
                              .title = STR(SAMPLE_NAME),
                              .url = n->external_url,
                              .opened_wall_ms = alert->starts_wall_ms,
                              .generation = 1,
                              .affected_sites = site,
                              .affected_sites_n = 1,
                              .team = STR("test"),
                              .target = n->receiver,
                              .reason = STR("step"),
                              .dedup_key = STR("00000000000000000000000000000000"),
                              .possible_duplicate = STR_EMPTY,
                              .severity = STR("info"),
                              .ack_url = STR_EMPTY};
    if (!is_sample(alert->labels))
        describe_incident(s, alert->labels, p, a);
    set_time_zone(s, p, a);
    if (n->resolved) {
        p->event = NOTICE_RESOLVED;
        p->reason = str_from(notice_event_name(NOTICE_RESOLVED));
        p->ended_wall_ms = alert->ends_wall_ms;
        p->key = p->dedup_key;
    }
    return p;
}

/* ---- the notification ---- */

static struct str marked(struct str text, struct arena *a)
{
    return arena_fmt(a, TEST_VALUE ": " STR_FMT, STR_ARG(text));
}

/* Each text is marked, because a custom template may show only one of them. */
static void mark_alert(struct notice_alert *alert, struct arena *a)
{
    static const struct str texts[] = {STR_INIT("summary"), STR_INIT("description"),
                                       STR_INIT("message")};

    alert->labels = labels_with(a, alert->labels, STR(TEST_LABEL), STR(TEST_VALUE));
    for (size_t n = 0; n < ARRAY_SIZE(texts); n++) {
        struct str text = labels_get(alert->annotations, texts[n]);

        if (text.n > 0)
            alert->annotations = labels_with(a, alert->annotations, texts[n], marked(text, a));
    }
}

static void set_group(struct notice *n, struct arena *a)
{
    const struct notice_alert *alert = n->alerts;
    struct label *group = ARENA_ARRAY(a, struct label, 2);
    struct str name = labels_get(alert->labels, STR("alertname"));

    group[0] = (struct label){STR("alertname"), n->page != NULL ? n->page->title : name};
    group[1] = (struct label){STR(TEST_LABEL), labels_get(alert->labels, STR(TEST_LABEL))};
    n->group_labels = (struct labels){group, group[1].value.n > 0 ? 2 : 1};
    n->group_key = arena_fmt(a, "{}:{alertname=\"" STR_FMT "\"%s}", STR_ARG(name),
                             is_sample(alert->labels) ? "" : ", " TEST_LABEL "=\"" TEST_VALUE "\"");
    n->common_labels = alert->labels;
    n->common_annotations = alert->annotations;
}

int receiver_notice_build(const struct cli_args *a, const struct receiver_selection *s,
                          const struct receiver *r, struct arena *arena, struct notice *ret,
                          struct err *err)
{
    struct notice_alert *alert = ARENA_NEW(arena, struct notice_alert);
    bool resolved = cli_on(a, "resolved");
    struct notice_page *page;

    if (labels_of(a, arena, &alert->labels, err) < 0 ||
        annotations_of(a, is_sample(alert->labels), arena, &alert->annotations, err) < 0)
        return -EINVAL;
    alert->starts_wall_ms = clock_wall_ms() - MS_PER_MIN;
    alert->ends_wall_ms = resolved ? clock_wall_ms() : WALL_ABSENT;
    alert->resolved = resolved;
    alert->generator_url = str_from(cli_get(a, "generator-url"));
    *ret = (struct notice){.receiver = r->name,
                           .alerts = alert,
                           .alerts_n = 1,
                           .resolved = resolved,
                           .external_url = link_base_url(a, s),
                           .reason = STR("first notification"),
                           .user = s->person != NULL ? &s->person->user : NULL};
    ret->page = page = s->pages ? page_of(s, ret, arena) : NULL;
    if (page != NULL && (resolved || !is_sample(alert->labels)))
        ret->reason = page->reason;
    if (cli_on(a, "send") && !is_sample(alert->labels)) {
        mark_alert(alert, arena);
        if (page != NULL)
            page->title = marked(page->title, arena);
    }
    alert->fp = labels_fingerprint(alert->labels);
    set_group(ret, arena);
    return 0;
}
