#include "common/core/receivers/receivers_load.h"

#include "common/base/hash.h"
#include "common/core/integrations/integration.h"
#include "common/core/integrations/services/registry.h"
#include "common/core/integrations/services/twilio.h"
#include "common/core/schema/schema_string_visitor.h"
#include "common/core/schema/schema_to_yaml.h"

#include <assert.h>
#include <stdlib.h>

static bool bool_setting(const struct integration *kind, const void *config, const char *name,
                         bool otherwise)
{
    const struct config_field *f = config_find_field(&kind->section, name);

    return f != NULL ? *(const bool *)((const char *)config + f->offset) : otherwise;
}

/* Returns whether the integration is notified when a page is acknowledged. Without a
 * send_acknowledged setting, integrations read by programs (is_itemized) are not, because they
 * might treat the message as an alert. */
static bool sends_acknowledged(const struct integration *kind, const void *config)
{
    return bool_setting(kind, config, "send_acknowledged", !kind->is_itemized);
}

static int64_t retrigger_ms(const struct integration *kind, const void *config)
{
    const struct config_field *f = config_find_field(&kind->section, "retrigger_after");
    int64_t ms = 0;

    if (f != NULL)
        memcpy(&ms, (const char *)config + f->offset, sizeof(ms));
    return ms;
}

/* Returns the effective send_resolved setting. Alertmanager's chat and email integrations default
 * to false. In tocsin's file formats they default to true, because a person who was paged needs to
 * know when the incident resolves. Integrations specific to tocsin keep their schema defaults. */
static bool sends_resolved(const struct config_loader *l, const struct yaml_node *node,
                           const struct integration *kind, const void *config)
{
    const struct config_field *f = config_find_field(&kind->section, "send_resolved");

    return (l->tocsin_format && !kind->is_extension && yaml_find(node, f->name) == NULL) ||
           *(const bool *)((const char *)config + f->offset);
}

/* Loads one integration into *ret. The receiver's n earlier integrations must directly precede
 * `ret` in the same array. */
static void load_integration(struct config_loader *l, const struct yaml_node *node,
                             const struct integration *kind, struct receiver_integration *ret,
                             size_t n)
{
    void *config = arena_alloc(l->arena, kind->section.size);
    struct err err = {0};
    size_t before = config_error_count(l);

    l->error_prefix = kind->name;
    config_load(l, node, &kind->section, config);
    config_inherit(&kind->section, config, &am_global_section, l->global);
    if (config_error_count(l) == before && kind->complete != NULL &&
        kind->complete(config, l->global, l->arena, &err) < 0 && !l->global_unknown)
        config_error(l, node->line, "%s: %s", kind->name, err.text);
    for (const struct receiver_integration *other = ret - n; other < ret; other++) {
        if (other->integration == kind && kind->note_sibling != NULL)
            kind->note_sibling(config, other->config);
    }
    ret->integration = kind;
    ret->config = config;
    ret->send_resolved = sends_resolved(l, node, kind, config);
    ret->send_acknowledged = sends_acknowledged(kind, config);
    ret->retrigger_ms = retrigger_ms(kind, config);
    ret->has_buttons = kind == &integration_ntfy || bool_setting(kind, config, "buttons", false) ||
                       bool_setting(kind, config, "read_receipts", false);
    ret->is_call =
        kind == &integration_twilio && ((const struct twilio_config *)config)->way == TWILIO_CALL;
}

static void set_limits(struct config_loader *l, const struct yaml_node *digest_node,
                       struct receiver_integration *v, size_t n)
{
    enum config_maybe digest = CONFIG_UNSET;

    if (digest_node != NULL && digest_node->kind != YAML_NULL)
        digest = config_bool(l, digest_node, "digest") ? CONFIG_YES : CONFIG_NO;
    for (size_t i = 0; i < n; i++) {
        const char *obstacle = digest == CONFIG_YES ? message_limits_digest_obstacle(&v[i]) : NULL;

        v[i].limits = message_limits_of(&v[i], digest);
        if (obstacle != NULL)
            config_error(l, digest_node->line,
                         "the %s integration cannot send digests because %s; remove \"digest: "
                         "true\" or move the integration to another receiver",
                         v[i].integration->name, obstacle);
    }
}

static void load_integrations(struct config_loader *l, const struct yaml_node *node,
                              struct receiver *r)
{
    size_t kinds_n, total = 0;
    const struct integration *const *kinds = integrations_all(&kinds_n);

    for (size_t k = 0; k < node->n; k++)
        total += node->items[k]->kind == YAML_LIST ? node->items[k]->n : 0;

    struct receiver_integration *v = ARENA_ARRAY(l->arena, struct receiver_integration, total);

    for (size_t k = 0; k < kinds_n; k++) {
        const struct yaml_node *list = yaml_find(node, kinds[k]->section.name);

        if (!config_is_list(l, list, kinds[k]->section.name))
            continue;
        for (size_t i = 0; i < list->n; i++) {
            if (list->items[i]->kind == YAML_NULL) {
                config_error(l, list->items[i]->line, "missing %s config", kinds[k]->name);
                continue;
            }
            assert(r->n < total);
            v[r->n].index = i;
            load_integration(l, list->items[i], kinds[k], &v[r->n], r->n);
            r->n++;
        }
    }
    r->v = v;
    set_limits(l, l->tocsin_format ? yaml_find(node, "digest") : NULL, v, r->n);
}

static void add_text(const struct config_field *f UNUSED, struct str text, void *arg)
{
    struct buf *b = arg;

    buf_add_u64(b, text.n);
    buf_add_char(b, ':');
    buf_add_str(b, text);
}

static uint64_t settings_hash(const struct receiver *r)
{
    struct buf b CLEARED = BUF_EMPTY;

    for (size_t i = 0; i < r->n; i++) {
        const struct integration *kind = r->v[i].integration;

        buf_add_str(&b, str_from(kind->name));
        /* config_write redacts secrets, so the next call adds the raw strings. */
        config_write(&b, 0, &kind->section, r->v[i].config);
        config_each_text(&kind->section, r->v[i].config, NULL, add_text, &b);
    }
    return xxh64(b.p, b.n, 0);
}

/* Loads the receiver's labels and adds the implicit `name` label. */
static void load_labels(struct config_loader *l, const struct yaml_node *node, struct receiver *r)
{
    struct labels own = config_pairs(l, node, "labels");
    struct label *v = ARENA_ARRAY(l->arena, struct label, own.n + 1);
    size_t n = 0;

    LABELS_EACH (&own, it) {
        if (!str_eq(it->name, STR("name")))
            v[n++] = *it;
        else if (!str_eq(it->value, r->name))
            config_error(l, node->line,
                         "receiver label \"name\" must match receiver name \"" STR_FMT
                         "\", got \"" STR_FMT "\"",
                         STR_ARG(str_sub(r->name, 0, 120)), STR_ARG(str_sub(it->value, 0, 120)));
    }
    v[n++] = (struct label){.name = STR("name"), .value = r->name};
    r->labels = (struct labels){.v = v, .n = labels_sort_all(v, n)};
}

static bool is_known_key(const struct config_loader *l, struct str key)
{
    size_t n;
    const struct integration *const *kinds = integrations_all(&n);

    if (str_eq(key, STR("name")) || str_eq(key, STR("labels")))
        return true;
    if (str_eq(key, STR("digest")))
        return l->tocsin_format;
    for (size_t i = 0; i < n; i++) {
        if (str_eq_c(key, kinds[i]->section.name))
            return l->tocsin_format || !kinds[i]->is_extension;
    }
    return false;
}

static void check_keys(struct config_loader *l, const struct yaml_node *node)
{
    size_t kinds_n;
    const struct integration *const *kinds = integrations_as_written(&kinds_n);

    for (size_t k = 0; k < node->n; k++) {
        struct buf b CLEARED = BUF_EMPTY;

        if (is_known_key(l, node->keys[k]))
            continue;
        buf_add_str(&b, l->tocsin_format ? STR(", digest") : STR_EMPTY);
        for (size_t i = 0; i < kinds_n; i++) {
            if (l->tocsin_format || !kinds[i]->is_extension)
                buf_add_fmt(&b, ", %s", kinds[i]->section.name);
        }
        config_error(l, node->key_lines[k],
                     "field " STR_FMT " not found in receiver; valid fields: name, labels" STR_FMT,
                     STR_ARG(str_sub(node->keys[k], 0, 60)), STR_ARG(buf_str(&b)));
    }
}

static int cmp_name(const void *a, const void *b)
{
    const struct receiver *const *x = a, *const *y = b;
    int c = str_cmp((*x)->name, (*y)->name);

    return c != 0 ? c : ((*x)->index > (*y)->index) - ((*x)->index < (*y)->index);
}

/* Returns the receivers sorted by name and reports duplicate names. Sorting avoids comparing all
 * pairs, because the global tier commonly has thousands of receivers. */
static const struct receiver *const *sort_names(struct config_loader *l, const struct receiver *v,
                                                size_t n)
{
    const struct receiver **sorted = ARENA_ARRAY(l->arena, const struct receiver *, n);

    for (size_t i = 0; i < n; i++)
        sorted[i] = &v[i];
    if (n > 1)
        qsort(sorted, n, sizeof(*sorted), cmp_name); /* NOLINT(bugprone-sizeof-expression) */
    for (size_t i = 1; i < n; i++) {
        if (sorted[i]->name.n > 0 && str_eq(sorted[i - 1]->name, sorted[i]->name))
            config_error(l, sorted[i]->line,
                         "notification config name \"" STR_FMT "\" is not unique",
                         STR_ARG(str_sub(sorted[i]->name, 0, 200)));
    }
    return sorted;
}

static void load_receiver(struct config_loader *l, const struct yaml_node *node, struct receiver *r)
{
    size_t before = config_error_count(l);

    if (node->kind != YAML_NULL && !config_is_map(l, node, "receiver"))
        return;
    r->name = config_str(l, yaml_find(node, "name"), "name");
    if (r->name.n == 0)
        config_error(l, node->line, "missing name in receiver");
    if (node->kind != YAML_MAP)
        return;
    check_keys(l, node);
    load_labels(l, yaml_find(node, "labels"), r);
    load_integrations(l, node, r);
    if (config_error_count(l) == before)
        r->settings_hash = settings_hash(r);
}

void receivers_load(struct config_loader *l, const struct yaml_node *node, struct receivers *ret)
{
    struct am_global *defaults = NULL;

    *ret = (struct receivers){0};
    if (!config_is_list(l, node, "receivers"))
        return;
    if (node->n > RECEIVERS_MAX) {
        config_error(l, node->line, "too many receivers (maximum %d)", RECEIVERS_MAX);
        return;
    }

    if (l->global == NULL) {
        defaults = ARENA_NEW(l->arena, struct am_global); /* Integrations point into it. */
        am_global_load(l, NULL, defaults);
        l->global = defaults;
    }

    struct receiver *v = ARENA_ARRAY(l->arena, struct receiver, node->n);

    for (size_t i = 0; i < node->n; i++) {
        const struct yaml_node *item = node->items[i];

        v[i] = (struct receiver){.index = i, .line = item->line};
        load_receiver(l, item, &v[i]);
    }
    *ret = (struct receivers){.v = v, .n = node->n, .by_name = sort_names(l, v, node->n)};
    if (defaults != NULL)
        l->global = NULL;
}

const struct receiver *receivers_find(const struct receivers *r, struct str name)
{
    size_t from = 0, to = r->n;

    while (from < to) {
        size_t middle = from + (to - from) / 2;
        int c = str_cmp(name, r->by_name[middle]->name);

        if (c == 0)
            return r->by_name[middle];
        if (c < 0)
            to = middle;
        else
            from = middle + 1;
    }
    return NULL;
}

bool receiver_only_calls(const struct receiver *r)
{
    for (size_t n = 0; n < r->n; n++) {
        if (!r->v[n].is_call)
            return false;
    }
    return r->n > 0;
}

bool notice_is_wanted(const struct receiver_integration *to, enum notice_event event)
{
    if (event == NOTICE_ACKNOWLEDGED ||
        (event == NOTICE_REASSIGNED && !to->integration->keeps_pages))
        return to->send_acknowledged;
    return to->send_resolved;
}
