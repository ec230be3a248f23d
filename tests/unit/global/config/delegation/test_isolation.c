/* Property test: no change to one team's file alters who is paged for an alert outside its scope.
 *
 * Each seed builds a random tree of files and then replaces one file several times, with texts that
 * draw on the names and labels of all teams. The real engine pages for the same alerts before and
 * after each change. */
#include "tests/lib/memory_files.h"
#include "tests/lib/test.h"

#include "common/base/rand.h"
#include "global/core/global.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/views/simulation/dry_run.h"

#define FILES 7
#define ALERTS 24
#define CHANGES 6
#define VALUES 3
#define START_MS INT64_C(1800000000000)

static const char *const label_names[] = {"a", "b", "c", "d"};

struct world {
    struct rand rand;
    struct arena *arena;
    struct memory_files files;
    struct {
        size_t parent, depth; /* File 0 is global.yml. */
        unsigned value;       /* The team owns this value of the label for its depth. */
        const char *directory;
    } tree[FILES];
    struct labels alerts[ALERTS];
};

static unsigned below(struct world *w, unsigned n)
{
    return (unsigned)rand_below(&w->rand, n);
}

/* Returns the number in a name. An arbitrary file sometimes uses that of any file. */
static size_t name_number(struct world *w, size_t own, bool arbitrary)
{
    return arbitrary && below(w, 8) == 0 ? below(w, FILES) : own;
}

static const char *matcher(struct world *w, bool arbitrary)
{
    static const char *const operators[] = {"=", "!=", "=~"};

    return arena_fmt(w->arena, "%s%s%u", label_names[arbitrary ? below(w, 4) : 3],
                     operators[below(w, 3)], below(w, VALUES))
        .p;
}

static void add_teams(struct world *w, struct buf *b, size_t n, bool arbitrary)
{
    size_t sub = name_number(w, n, arbitrary);

    buf_add_fmt(b, "teams:\n%s", n == 0 ? "- {name: root, escalation_policy: p}\n" : "");
    for (size_t k = 1; k < FILES; k++) {
        if (w->tree[k].parent == n && (!arbitrary || below(w, 6) > 0))
            buf_add_fmt(b, "- {name: t%zu, owns: [%s=%u], delegate: t%zu/team.yml}\n", k,
                        label_names[w->tree[n].depth], w->tree[k].value, k);
    }
    /* The second of these teams is deeper than the delegated teams, and overlaps with them. */
    buf_add_fmt(b, "- {name: s%zu, owns: [%s=x]}\n", sub, label_names[w->tree[n].depth]);
    buf_add_fmt(b, "- {name: deep%zu, parent: s%zu, owns: ['%s'], escalation_policy: q}\n",
                name_number(w, n, arbitrary), sub, matcher(w, arbitrary));
}

static struct str file_text(struct world *w, size_t n, bool arbitrary)
{
    size_t user = name_number(w, n, arbitrary), receiver = name_number(w, n, arbitrary);
    size_t schedule = name_number(w, n, arbitrary);
    struct buf b = BUF_EMPTY;

    if (n > 0)
        buf_add_fmt(&b, "team: t%zu\nescalation_policy: p\n", name_number(w, n, arbitrary));
    buf_add_fmt(&b, "receivers: [{name: r%zu, webhook_configs: [{url: 'http://h%u/'}]}]\n",
                receiver, below(w, 99));
    buf_add_fmt(&b, "users: [{name: u%zu, notify: [{receiver: r%zu, after: %um}]}]\n", user,
                receiver, below(w, 2));
    buf_add_fmt(&b, "schedules: [{name: c%zu, time_zone: UTC, layers: [{users: [u%zu]}]}]\n",
                schedule, arbitrary && below(w, 4) == 0 ? below(w, FILES) : user);
    buf_add_fmt(&b,
                "escalation_policies:\n"
                "- {name: p, steps: [{notify: [{schedule: c%zu}], delay: %um}%s]}\n"
                "- {name: q, steps: [{notify: [{receiver: r%zu}], delay: %um}]}\n",
                schedule, 2 + below(w, 4),
                n > 0 && below(w, 2) ? ", {notify: [{team: parent}]}" : "", receiver,
                2 + below(w, 4));
    add_teams(w, &b, n, arbitrary);
    buf_add_fmt(&b, "rules: [{name: g, matchers: ['%s'], urgency: %s}]\n", matcher(w, arbitrary),
                below(w, 2) ? "low" : "high");
    if (arbitrary && below(w, 2) == 0)
        buf_add_fmt(&b,
                    "inhibit_rules: [{source_matchers: [alertname=A0], target_matchers: ['%s']}]\n",
                    matcher(w, true));
    if (arbitrary && below(w, 6) == 0) /* The file is half written. */
        b.n = below(w, (unsigned)b.n);
    return buf_take(&b, w->arena);
}

static void set_file(struct world *w, size_t n, bool arbitrary)
{
    memory_files_set(
        &w->files,
        arena_fmt(w->arena, "%s%s", w->tree[n].directory, n == 0 ? "global.yml" : "team.yml"),
        file_text(w, n, arbitrary));
}

static void make_world(struct world *w, uint64_t seed)
{
    unsigned children[FILES] = {0};

    *w = (struct world){
        .arena = arena_new(0), .files.last_good = BUF_EMPTY, .tree[0].directory = ""};
    rand_seed(&w->rand, seed);
    for (size_t n = 1; n < FILES; n++) {
        size_t parent;

        do
            parent = below(w, (unsigned)n);
        while (children[parent] == VALUES || w->tree[parent].depth == 2);
        w->tree[n].parent = parent;
        w->tree[n].depth = w->tree[parent].depth + 1;
        w->tree[n].value = children[parent]++;
        w->tree[n].directory = arena_fmt(w->arena, "%st%zu/", w->tree[parent].directory, n).p;
    }
    for (size_t n = 0; n < FILES; n++)
        set_file(w, n, false);
    for (size_t n = 0; n < ALERTS; n++) {
        struct label *v = ARENA_ARRAY(w->arena, struct label, 6);

        for (size_t k = 0; k < 4; k++)
            v[k] = (struct label){str_from(label_names[k]),
                                  arena_fmt(w->arena, "%u", below(w, VALUES))};
        v[4] = (struct label){STR("alertname"), arena_fmt(w->arena, "A%zu", n)};
        v[5] = (struct label){STR("severity"), STR("critical")};
        w->alerts[n] = (struct labels){v, labels_sort(v, 6)};
    }
}

/* ---- observing the pages ---- */

struct outcome {
    struct str incidents[ALERTS];
    struct buf pages[ALERTS];
    bool in_scope[ALERTS]; /* The alert belongs to the changed file or to a file below it. */
    bool is_rejected;
};

static void on_page(const struct dry_run_page *page, void *arg)
{
    struct outcome *o = arg;

    for (size_t n = 0; n < ALERTS; n++) {
        if (o->incidents[n].p == NULL || str_eq(o->incidents[n], page->incident_id)) {
            buf_add_fmt(&o->pages[n], "%ld " STR_FMT " " STR_FMT " %lx %d\n",
                        page->wall_ms - START_MS, STR_ARG(page->team->name),
                        STR_ARG(page->user != NULL ? page->user->user.name : STR("-")),
                        page->receiver->settings_hash, page->low_urgency);
            o->incidents[n] = o->incidents[n].p != NULL
                                  ? o->incidents[n]
                                  : str_from(xstrndup(page->incident_id.p, page->incident_id.n));
            return;
        }
    }
}

static void observe(struct world *w, size_t changed, struct outcome *ret)
{
    struct config_report report;
    struct dry_run *run;
    struct global_config *c;

    config_report_init(&report, STR("global.yml"));
    c = memory_files_load(&w->files, &report);
    assert_non_null(c);
    config_report_clear(&report);
    *ret = (struct outcome){.is_rejected = false};
    /* M2: any rule's target ends the group_wait of its source, whichever team owns that source. */
    run = dry_run_new(&(struct dry_run_options){.new_engine = global_new,
                                                .config = c,
                                                .start_wall_ms = START_MS,
                                                .skips_group_wait = true,
                                                .on_page = on_page,
                                                .arg = ret});
    for (size_t n = 0; n < ALERTS; n++) {
        const struct incident *i;

        buf_init(&ret->pages[n], 0);
        i = dry_run_alert(run,
                          &(struct dry_run_alert){.site = STR("fra1"), .labels = w->alerts[n]});
        if (ret->incidents[n].p == NULL)
            ret->incidents[n] = str_from(xstrdup(i->id));
        for (const struct config_file *f = team_owner(c, w->alerts[n])->file; f != NULL;
             f = f->parent)
            ret->in_scope[n] |= str_eq(f->name, w->files.v[changed].path);
    }
    dry_run_advance(run, START_MS + 15 * MS_PER_MIN);
    for (size_t n = 0; n < c->files_n; n++)
        ret->is_rejected |= c->files[n]->error.n > 0;
    dry_run_free(run);
    global_config_unref(c);
}

static void outcome_clear(struct outcome *o)
{
    for (size_t n = 0; n < ALERTS; n++) {
        free(unconst(o->incidents[n].p));
        buf_clear(&o->pages[n]);
    }
}

static struct {
    size_t rejected, outside, changed_inside;
} seen;

static void compare(const struct outcome *before, const struct outcome *after, uint64_t seed)
{
    seen.rejected += after->is_rejected;
    for (size_t n = 0; n < ALERTS; n++) {
        bool same = str_eq(buf_str(&before->pages[n]), buf_str(&after->pages[n]));

        assert_true(before->pages[n].n > 0);
        if (before->in_scope[n] != after->in_scope[n] || (!before->in_scope[n] && !same))
            fail_msg("seed %lu, alert %zu:\n%s\nbecame\n%s", seed, n, before->pages[n].p,
                     after->pages[n].p);
        seen.outside += !before->in_scope[n];
        seen.changed_inside += !same;
    }
}

static void a_team_file_cannot_change_pages_outside_its_scope(void **state UNUSED)
{
    const uint64_t seeds = str_eq_c(str_from(getenv("TOCSIN_LONG")), "1") ? 2000 : 25;

    for (uint64_t seed = 1; seed <= seeds; seed++) {
        struct outcome before, after;
        struct world w;
        size_t changed;

        make_world(&w, seed);
        changed = 1 + below(&w, FILES - 1);
        observe(&w, changed, &before);
        assert_false(before.is_rejected);
        for (size_t n = 0; n < CHANGES; n++) {
            set_file(&w, changed, true);
            observe(&w, changed, &after);
            compare(&before, &after, seed);
            outcome_clear(&after);
        }
        outcome_clear(&before);
        buf_clear(&w.files.last_good);
        arena_free(w.arena);
    }
    print_message("%zu of %lu changes rejected, %zu alerts outside compared, %zu inside changed\n",
                  seen.rejected, seeds * CHANGES, seen.outside, seen.changed_inside);
    assert_in_range(seen.rejected, seeds, seeds * (CHANGES - 1));
    assert_true(seen.changed_inside > seeds);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_team_file_cannot_change_pages_outside_its_scope)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
