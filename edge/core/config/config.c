#include "edge/core/config/config.h"

#include "common/base/hash.h"
#include "edge/core/config/federation_load.h"
#include "edge/core/config/reports_for_load.h"

#include <assert.h>
#include <errno.h>

static void load_federation(struct edge_config *c, struct str text, enum matcher_mode mode,
                            bool is_tolerant, struct config_report *report)
{
    struct config_loader l = {.arena = c->arena,
                              .errors = &report->errors,
                              .warnings = &report->warnings,
                              .mode = mode,
                              .directory = config_report_directory(report)};
    struct arena *tree = arena_new(0);
    struct yaml_node *root;

    c->federation = ARENA_NEW(c->arena, struct federation_config);
    if (config_report_parse(report, text, true, tree, &root) == 0) {
        uint32_t defaults = (uint32_t)template_set_hash(c->templates);

        (is_tolerant ? federation_load_tolerant : federation_load)(&l, root, c->am, c->federation);
        c->federation->hashes = (struct config_hashes){
            {[CONFIG_PART_RELEASE] = defaults,
             [CONFIG_PART_MAIN] = c->am != NULL ? (uint32_t)c->am->content_hash : 0,
             [CONFIG_PART_FEDERATION] = (uint32_t)config_content_hash(root),
             [CONFIG_PART_TEMPLATES] = defaults}};
    }
    c->watch = c->federation->watch;
    arena_free(tree);
    config_report_sort(report);
}

static void join_receivers(struct edge_config *c)
{
    const struct receivers *am = &c->am->receivers, *own = &c->federation->receivers;
    struct receiver *v = ARENA_ARRAY(c->arena, struct receiver, am->n + own->n + 1);

    for (size_t i = 0; i < am->n + own->n; i++)
        v[i] = i < am->n ? am->v[i] : own->v[i - am->n];
    c->all = (struct receivers){.v = v, .n = am->n + own->n};
}

static int parse(bool is_tolerant, struct str am_text, const struct str *federation_text,
                 enum matcher_mode mode, struct edge_config **ret, struct config_report *am_report,
                 struct config_report *federation_report)
{
    struct arena *arena = arena_new(0);
    struct edge_config *c = ARENA_NEW(arena, struct edge_config);
    int rc;

    c->arena = arena;
    c->refs = 1;
    c->templates = template_set_load(NULL, 0, NULL);
    c->hash = xxh64(am_text.p, am_text.n, 0);
    c->am_md5 = md5_48(am_text.p, am_text.n);
    rc = am_config_parse(am_text, mode, &c->am, am_report);
    if (federation_text != NULL) {
        c->hash = hash_mix(c->hash, xxh64(federation_text->p, federation_text->n, 1));
        load_federation(c, *federation_text, mode, is_tolerant, federation_report);
        if (federation_report->errors.n > 0)
            rc = -EINVAL;
    }
    if (rc < 0) {
        edge_config_unref(c);
        return rc;
    }
    c->all = c->am->receivers;
    if (c->federation != NULL && c->federation->receivers.n > 0)
        join_receivers(c);
    *ret = c;
    return 0;
}

int edge_config_parse(struct str am_text, const struct str *federation_text, enum matcher_mode mode,
                      struct edge_config **ret, struct config_report *am_report,
                      struct config_report *federation_report)
{
    return parse(false, am_text, federation_text, mode, ret, am_report, federation_report);
}

int edge_config_parse_tolerant(struct str am_text, const struct str *federation_text,
                               enum matcher_mode mode, struct edge_config **ret,
                               struct config_report *am_report,
                               struct config_report *federation_report)
{
    return parse(true, am_text, federation_text, mode, ret, am_report, federation_report);
}

int edge_config_add_watch(struct edge_config *c, struct str text, enum matcher_mode mode,
                          struct config_report *report)
{
    struct config_loader l = {
        .arena = c->arena, .errors = &report->errors, .warnings = &report->warnings, .mode = mode};
    struct arena *tree = arena_new(0);
    struct yaml_node *root;

    if (config_report_parse(report, text, true, tree, &root) == 0)
        config_load(&l, root, &watch_section, &c->watch);
    reports_for_check_monitors(&l, &(struct hub_sites){0}, &c->watch.heartbeats);
    arena_free(tree);
    config_report_sort(report);
    c->hash = hash_mix(c->hash, xxh64(text.p, text.n, 2));
    return report->errors.n > 0 ? -EINVAL : 0;
}

void edge_config_set_templates(struct edge_config *c, struct template_set *set)
{
    template_set_free(c->templates);
    c->templates = set;
    if (c->federation != NULL)
        c->federation->hashes.of[CONFIG_PART_TEMPLATES] = (uint32_t)template_set_hash(set);
}

struct edge_config *edge_config_ref(struct edge_config *c)
{
    assert(c->refs > 0);
    c->refs++;
    return c;
}

const struct fallback *edge_config_fallback(const struct edge_config *c, const struct receiver *r)
{
    const struct federation_config *f = c->federation;

    for (size_t i = 0; f != NULL && i < f->fallbacks_n; i++) {
        if (f->fallbacks[i].from == r)
            return &f->fallbacks[i];
    }
    return NULL;
}

const struct receiver *edge_config_find_receiver(const struct edge_config *c, struct str name)
{
    const struct receiver *r = receivers_find(&c->am->receivers, name);

    return r == NULL && c->federation != NULL ? receivers_find(&c->federation->receivers, name) : r;
}

static void mark_receiver(const struct edge_config *c, const struct receiver *r, bool *used)
{
    if (receivers_find(&c->am->receivers, r->name) == r)
        used[r->index] = true;
}

void edge_config_mark_receivers(const struct edge_config *c, bool *used)
{
    const struct federation_config *f = c->federation;

    route_mark_receivers(c->am->root, used);
    for (size_t i = 0; f != NULL && i < f->fallbacks_n; i++)
        used[f->fallbacks[i].to->index] = true;
    for (size_t i = 0; f != NULL && i < f->standby.steps_n; i++) {
        const struct standby_step *step = &f->standby.steps[i];

        for (size_t k = 0; k < step->notify_n; k++)
            mark_receiver(c, step->notify[k], used);
        for (size_t k = 0; k < step->roster.n; k++)
            mark_receiver(c, step->roster.v[k].receiver, used);
    }
}

void edge_config_unref(struct edge_config *c)
{
    if (c == NULL)
        return;
    assert(c->refs > 0);
    if (--c->refs > 0)
        return;
    template_set_free(c->templates);
    if (c->federation != NULL) {
        matchers_clear(&c->federation->forward);
        matchers_clear(&c->federation->share.matchers);
    }
    monitor_rules_clear(&c->watch.heartbeats);
    am_config_free(c->am);
    arena_free(c->arena);
}
