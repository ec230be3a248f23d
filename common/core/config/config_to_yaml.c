#include "common/core/config/config_to_yaml.h"

#include "common/base/text/time_text.h"
#include "common/core/integrations/integration.h"
#include "common/core/integrations/services/registry.h"
#include "common/core/schema/schema_to_yaml.h"

/* Tools older than Alertmanager 0.34, such as amtool in Debian 12, also parse this output. Keys
 * that they do not know are therefore omitted when they have their default value. */

static void write_key(struct buf *b, unsigned indent, const char *name)
{
    config_write_indent(b, indent);
    buf_add_fmt(b, "%s:", name);
}

static void write_list(struct buf *b, unsigned indent, const char *name, struct str_list items)
{
    if (items.n == 0)
        return;
    write_key(b, indent, name);
    config_write_items(b, indent, items);
}

static void write_duration(struct buf *b, unsigned indent, const char *name, bool written,
                           int64_t ms)
{
    if (!written)
        return;
    write_key(b, indent, name);
    buf_add_char(b, ' ');
    duration_add(b, ms);
    buf_add_char(b, '\n');
}

static void write_matchers(struct buf *b, unsigned indent, const struct matchers_block *m)
{
    if (m->match.n > 0) {
        write_key(b, indent, "match");
        config_write_pairs(b, indent, m->match);
    }
    if (m->match_re.n > 0) {
        write_key(b, indent, "match_re");
        config_write_pairs(b, indent, m->match_re);
    }
    write_list(b, indent, "matchers", m->matchers);
}

static void write_bool(struct buf *b, unsigned indent, const char *name, bool value)
{
    write_key(b, indent, name);
    buf_add_fmt(b, " %s\n", value ? "true" : "false");
}

/* Writes a route and its children. Only the settings in the route's block are written, because the
 * rest are inherited from its parent. An empty group_by is written too, because it overrides the
 * parent's and puts all alerts in one group. The recursion is limited by ROUTE_DEPTH_MAX. */
static void write_route(struct buf *b, unsigned indent, const struct route *r)
{
    const struct route_written *w = r->written;

    if (w->receiver.n > 0) {
        write_key(b, indent, "receiver");
        buf_add_char(b, ' ');
        config_write_str(b, w->receiver);
        buf_add_char(b, '\n');
    }
    if (w->has_group_by) {
        write_key(b, indent, "group_by");
        config_write_items(b, indent, w->group_by);
    }
    write_matchers(b, indent, &w->matchers);
    write_list(b, indent, "mute_time_intervals", w->mute_time_intervals);
    write_list(b, indent, "active_time_intervals", w->active_time_intervals);
    write_bool(b, indent, "continue", r->continue_matching);
    if (r->children_n > 0)
        write_key(b, indent, "routes"), buf_add_char(b, '\n');
    for (size_t i = 0; i < r->children_n; i++) {
        size_t start = b->n;

        write_route(b, indent + 2, r->children[i]);
        if (!b->overflow)
            b->p[start + indent] = '-';
    }
    write_duration(b, indent, "group_wait", w->has_group_wait, r->group_wait_ms);
    write_duration(b, indent, "group_interval", w->has_group_interval, r->group_interval_ms);
    write_duration(b, indent, "repeat_interval", w->has_repeat_interval, r->repeat_interval_ms);
    if (w->labels.n > 0) {
        write_key(b, indent, "labels");
        config_write_pairs(b, indent, w->labels);
    }
}

static void write_inhibit_rules(struct buf *b, const struct am_config *c)
{
    if (c->inhibit.n > 0)
        buf_add_str(b, STR("inhibit_rules:\n"));
    for (size_t i = 0; i < c->inhibit.n; i++) {
        /* Write null, because the empty rule {} would match every alert. */
        if (c->inhibit.v[i].never)
            buf_add_str(b, STR("- null\n"));
        else
            config_write_item(b, 0, &inhibit_section, &c->inhibit.written[i]);
    }
}

static void write_receiver(struct buf *b, const struct receiver *r)
{
    size_t kinds_n;
    const struct integration *const *kinds = integrations_as_written(&kinds_n);

    buf_add_str(b, STR("- name: "));
    config_write_str(b, r->name);
    buf_add_char(b, '\n');
    if (r->labels.n > 1) {
        /* Omit `labels` if it only has the implicit `name` label, because older tools do not know
         * the key. */
        write_key(b, 2, "labels");
        config_write_pairs(b, 2, r->labels);
    }
    for (size_t k = 0; k < kinds_n; k++) {
        bool first = true;

        for (size_t i = 0; i < r->n; i++) {
            if (r->v[i].integration != kinds[k])
                continue;
            if (first)
                write_key(b, 2, kinds[k]->section.name), buf_add_char(b, '\n');
            first = false;
            config_write_item(b, 2, &kinds[k]->section, r->v[i].config);
        }
    }
}

static void write_intervals(struct buf *b, const struct named_intervals *all, bool deprecated)
{
    bool first = true;

    for (size_t i = 0; i < all->n; i++) {
        const struct named_interval *named = &all->v[i];

        if (named->deprecated != deprecated)
            continue;
        if (first)
            buf_add_str(b, deprecated ? STR("mute_time_intervals:\n") : STR("time_intervals:\n"));
        first = false;
        buf_add_str(b, STR("- name: "));
        config_write_str(b, named->name);
        buf_add_str(b,
                    named->n > 0 ? STR("\n  time_intervals:\n") : STR("\n  time_intervals: []\n"));
        for (size_t k = 0; k < named->n; k++)
            interval_add_yaml(b, &named->v[k], 2);
    }
}

static void write_section(struct buf *b, const char *name, const struct config_section *s,
                          const void *value)
{
    const struct config_field f = {
        .name = name, .kind = CONFIG_SECTION_REF, .size = sizeof(value), .section = s};

    config_write(b, 0, &(struct config_section){.fields = &f, .fields_n = 1}, &value);
}

/* Writes the event_recorder section without its webhook outputs. Their URLs are secret, and
 * Alertmanager does not accept the <secret> placeholder there. */
static void write_event_recorder(struct buf *b, const struct event_recorder_config *written)
{
    struct event_recorder_config shown;

    if (written == NULL)
        return;
    shown = *written;
    shown.webhooks.n = 0;
    write_section(b, "event_recorder", &event_recorder_section, &shown);
}

struct str config_text(const struct am_config *c, struct arena *a)
{
    struct buf b = BUF_EMPTY;

    buf_add_str(&b, STR("global:\n"));
    config_write(&b, 2, &am_global_section, &c->global);
    buf_add_str(&b, STR("route:\n"));
    write_route(&b, 2, c->root);
    write_inhibit_rules(&b, c);
    buf_add_str(&b, c->receivers.n > 0 ? STR("receivers:\n") : STR("receivers: []\n"));
    for (size_t i = 0; i < c->receivers.n; i++)
        write_receiver(&b, &c->receivers.v[i]);
    write_key(&b, 0, "templates");
    config_write_items(&b, 0, c->templates);
    write_intervals(&b, &c->intervals, true);
    write_intervals(&b, &c->intervals, false);
    write_section(&b, "tracing", &tracing_section, c->tracing);
    write_event_recorder(&b, c->event_recorder);
    return buf_take(&b, a);
}
