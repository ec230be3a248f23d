/* Reports the differences between the facts of two configurations. */
#include "common/cli/plan/changes.h"
#include "common/base/vec.h"
#include "common/cli/plan/facts.h"

static const struct {
    const char *key, *title, *added, *removed;
} kinds[] = {
    [FACT_TEAM] = {"team", "Team", "is added", "is removed"},
    [FACT_SCHEDULE] = {"schedule", "Schedule", "is added", "is removed"},
    [FACT_USER] = {"user", "User", "is added", "is removed"},
    [FACT_RULE] = {"rule", "Rule", "is added", "is removed"},
    [FACT_INHIBITION] = {"inhibit_rule", "Inhibition rule", "is added", "is removed"},
    [FACT_RECEIVER] = {"receiver", "Receiver", "starts being used", "is no longer used"},
    [FACT_HEARTBEAT] = {"heartbeat", "Heartbeat monitor", "is added", "is removed"},
    [FACT_SETTING] = {"setting", "Global settings", "", ""},
    [FACT_ACCESS] = {"access", "Access control", "is added", "is removed"},
    [FACT_GRANT] = {"grant", "Role", "is granted", "is no longer granted"},
    [FACT_TOKEN] = {"token", "API token", "is added", "is removed"},
};

struct subject { /* The facts about one subject. The first one states that the subject exists. */
    const struct fact *v;
    size_t n;
};

static struct subject subject_at(const struct facts *all, size_t at)
{
    struct subject s = {all->v + at, at < all->n};

    while (at + s.n < all->n && s.v[s.n].attribute.n > 0)
        s.n++;
    return s;
}

static const struct fact *find_attribute(struct subject s, struct str attribute)
{
    for (size_t i = 0; i < s.n; i++) {
        if (str_eq(s.v[i].attribute, attribute))
            return &s.v[i];
    }
    return NULL;
}

static struct json_writer *add_change(struct plan_report *r, const struct fact *f,
                                      const char *action, const char *text)
{
    struct json_writer *w = plan_report_add(
        r, PART_CHANGES, "%s%s%s%s.", kinds[f->kind].title, f->name.n > 0 ? " " : "",
        f->name.n > 0 ? plan_report_quote(r, f->name) : "", text);

    JSON_PUT(w, KV("kind", kinds[f->kind].key), KV("name", f->name), KV("action", action));
    return w;
}

static void report_added(struct plan_report *r, struct subject s)
{
    struct buf b CLEARED = BUF_EMPTY;
    const char *separator = " with";

    buf_add_fmt(&b, " %s", kinds[s.v->kind].added);
    for (const struct fact *f = s.v; f < s.v + s.n; f++) {
        if (f->hidden)
            continue;
        buf_add_fmt(&b, "%s %s: %s", separator, plan_report_quote(r, f->attribute),
                    plan_report_quote(r, f->value));
        separator = ";";
    }
    (void)add_change(r, s.v, "added", b.p);
}

static void report_removed(struct plan_report *r, struct subject s)
{
    (void)add_change(r, s.v, "removed",
                     arena_fmt(plan_report_arena(r), " %s", kinds[s.v->kind].removed).p);
}

/* One of `old` and `new` may be NULL. */
static void report_attribute(struct plan_report *r, const struct fact *old, const struct fact *new)
{
    const struct fact *f = new != NULL ? new : old;
    struct buf b CLEARED = BUF_EMPTY;
    struct json_writer *w;

    buf_add_fmt(&b, ": %s ", plan_report_quote(r, f->attribute));
    if (f->hidden)
        buf_add_fmt(&b, "%s", old == NULL ? "is added" : new == NULL ? "is removed" : "changes");
    else if (old == NULL)
        buf_add_fmt(&b, "is set to %s", plan_report_quote(r, f->value));
    else if (new == NULL)
        buf_add_fmt(&b, "is removed (it was %s)", plan_report_quote(r, f->value));
    else
        buf_add_fmt(&b, "changes from %s to %s", plan_report_quote(r, old->value),
                    plan_report_quote(r, new->value));
    w = add_change(r, f, "changed", b.p);
    json_put_str(w, "attribute", f->attribute);
    if (!f->hidden)
        JSON_PUT(w, KV("old", old != NULL ? old->value : STR_EMPTY),
                 KV("new", new != NULL ? new->value : STR_EMPTY));
}

static void compare_subjects(struct plan_report *r, struct subject old, struct subject new)
{
    for (const struct fact *f = new.v; f < new.v + new.n; f++) {
        const struct fact *was = find_attribute(old, f->attribute);

        if (was == NULL || !str_eq(was->value, f->value))
            report_attribute(r, was, f);
    }
    for (const struct fact *f = old.v; f < old.v + old.n; f++) {
        if (find_attribute(new, f->attribute) == NULL)
            report_attribute(r, f, NULL);
    }
}

void compare_settings(const struct comparison *c)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct facts old = facts_of(c->configs[SIDE_OLD], a), new = facts_of(c->configs[SIDE_NEW], a);

    plan_report_checked(c->report, PART_CHANGES);
    for (size_t i = 0, k = 0; i < old.n || k < new.n;) {
        struct subject was = subject_at(&old, i), is = subject_at(&new, k);
        int order = was.n == 0 ? 1 : is.n == 0 ? -1 : fact_cmp_subject(was.v, is.v);

        if (order < 0)
            report_removed(c->report, was);
        else if (order > 0)
            report_added(c->report, is);
        else
            compare_subjects(c->report, was, is);
        i += order <= 0 ? was.n : 0;
        k += order >= 0 ? is.n : 0;
    }
    VEC_CLEAR(&old);
    VEC_CLEAR(&new);
}
