#include "global/core/incidents/record/grouping.h"

#include "common/base/utf8.h"
#include "common/core/model/notice.h"
#include "common/core/monitoring/heartbeat_monitors_load.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/config/config.h"
#include "global/core/incidents/record/incident.h"

#define DETAIL_BYTES_MAX 100

static void add_key_part(struct buf *b, struct str s)
{
    buf_add_str(b, s);
    buf_add_char(b, (char)0xff);
}

struct str title_with(struct str title, const struct report *report, struct arena *a)
{
    return monitor_title(title, labels_get(report->s.labels, STR("alertname")),
                         labels_get(report->s.labels, STR("name")), a);
}

struct str title_of_labels(struct labels labels, struct arena *a)
{
    struct str title = monitor_title(STR_EMPTY, labels_get(labels, STR("alertname")),
                                     labels_get(labels, STR("name")), a);

    if (title.n == 0)
        title = labels_get(labels, STR("service"));
    return title.n > 0 ? title : STR("Unnamed alert");
}

/* The subject depends only on the alert's labels and the configuration, so every node computes the
 * same one without coordination. */
struct subject subject_of(const struct global *g, const struct report *report, struct arena *a)
{
    const struct rule *rule = rule_for(node_config(g), report->s.labels);
    struct subject subject = {.team = team_owner(node_config(g), report->s.labels),
                              .rule = rule->name,
                              .title = title_of_labels(report->s.labels, a)};
    char hex[2 * SHA256_BYTES + 1];
    struct buf b CLEARED = BUF_EMPTY;

    add_key_part(&b, subject.team->name);
    add_key_part(&b, rule->name);
    for (size_t n = 0; n < rule->by_n; n++) {
        add_key_part(&b, rule->by[n]);
        add_key_part(&b, labels_get(report->s.labels, rule->by[n]));
    }
    if (rule->mode == RULE_PER_SITE || !rule->dedup)
        add_key_part(&b, report_site(report));
    if (!rule->dedup)
        buf_add_hex_u64(&b, report->fp);
    sha256_hex(b.p, b.n, hex);
    subject.key = arena_str(a, (struct str){hex, DEDUP_KEY_N});
    return subject;
}

struct str incident_key_of(const struct global *g, const struct report *report, struct arena *a)
{
    return subject_of(g, report, a).key;
}

static void add_detail(struct buf *b, struct str team, struct str title, struct str name,
                       struct str value)
{
    /* Titles are shown together with the site, the team and the severity. */
    if (value.n == 0 || str_eq_c(name, "alertname") || str_eq_c(name, "site") ||
        str_eq_c(name, "severity") || str_eq(value, team) || str_eq(value, title))
        return;
    buf_add_fmt(b, "%s" STR_FMT, b->n > 0 ? ", " : "", STR_ARG(value));
}

struct str detail_of_labels(const struct rule *rule, struct str team, struct str title,
                            struct labels labels, struct arena *a)
{
    struct buf b CLEARED = BUF_EMPTY;

    for (size_t n = 0; rule->dedup && n < rule->by_n; n++)
        add_detail(&b, team, title, rule->by[n], labels_get(labels, rule->by[n]));
    for (size_t n = 0; !rule->dedup && n < labels.n; n++)
        add_detail(&b, team, title, labels.v[n].name, labels.v[n].value);
    if (b.n == 0)
        return STR_EMPTY;
    return arena_str(a, (struct str){b.p, utf8_truncated_length(buf_str(&b), DETAIL_BYTES_MAX)});
}

/* All reports have the same values for the rule's labels, so any of them will do. */
struct str incident_detail(const struct incident *i, struct arena *a)
{
    const struct report *report = TAILQ_FIRST(&i->reports);

    if (report == NULL || i->rule == NULL)
        return STR_EMPTY;
    return detail_of_labels(i->rule, str_from(i->facts.shared.team_name), str_from(i->title),
                            report->s.labels, a);
}

struct str incident_full_title(const struct incident *i, struct arena *a)
{
    return notice_full_title(a, str_from(i->title), incident_detail(i, a));
}
