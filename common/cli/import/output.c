#include "common/cli/import/output.h"

#include "common/base/text/short_list.h"
#include "common/cli/import/comparison.h"
#include "common/cli/import/files.h"
#include "common/cli/lib/temp_directory.h"
#include "common/io/sys/files.h"

#include <libgen.h>
#include <sys/stat.h>
#include <unistd.h>

#define NOTE_NAMES_SHOWN 10
#define FILE_MODE 0640 /* The files contain phone numbers. */
#define DIRECTORY_MODE 0750

static const char *parent_of(struct arena *a, const char *path)
{
    return dirname(unconst(arena_str(a, str_from(path)).p));
}

int import_output_check(const char *directory, struct err *err)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct stat st;

    if (lstat(directory, &st) == 0)
        return err_set(err, -EEXIST, "%s already exists; choose a new directory", directory);
    if (access(parent_of(a, directory), W_OK | X_OK) < 0)
        return err_set(err, -EACCES, "cannot create %s: %s", directory, strerror(errno));
    return 0;
}

static int write_file(struct arena *a, const char *directory, struct generated_file file,
                      struct err *err)
{
    const char *path = arena_fmt(a, "%s/%s", directory, file.path).p;
    int rc = dir_make(parent_of(a, path), DIRECTORY_MODE, err);

    return rc < 0 ? rc : file_write_atomic(path, file.text, FILE_MODE, err);
}

static const char *policy_title(const struct import_policy *p)
{
    return p != NULL && p->steps.n > 0 ? p->o.title : IMPORT_ROOT_POLICY;
}

/* The list of names can be short, because the files repeat the note at each object. */
static void add_note(struct buf *b, const struct import_note *note)
{
    struct short_list list = {.out = b, .max = NOTE_NAMES_SHOWN, .opening = " "};
    size_t n = note->names.n;

    buf_add_fmt(b, "  %s", n > 0 ? note->kind : "");
    for (size_t i = 0; i < n; i++)
        short_list_add(&list, str_from(note->names.v[i]));
    short_list_end(&list);
    buf_add_fmt(b, "%s%s\n", n > 0 ? ": " : "", note->text);
}

static void add_findings(struct buf *b, const struct reader *r, bool has_base)
{
    const struct account *a = r->a;

    buf_add_fmt(b,
                "Imported from %s. Users: %zu, teams: %zu, schedules: %zu, escalation policies: "
                "%zu.\n\nLabels to set on alerts:\n",
                a->service_title, a->users.n, a->teams.n, a->schedules.n, a->policies.n);
    VEC_EACH (&a->teams, struct import_team *, it) {
        const struct import_team *team = *it;

        buf_add_fmt(b, "  team=%s for %s (policy %s)\n", team->o.name, team->o.title,
                    policy_title(team->policy));
        VEC_EACH (&a->routes, struct import_route *, route) {
            if ((*route)->team == team && ((*route)->subteam != NULL || (*route)->o.id[0] != '\0'))
                buf_add_fmt(b, "  team=%s service=%s for %s (policy %s)\n", team->o.name,
                            (*route)->o.name, (*route)->o.title, policy_title((*route)->policy));
        }
    }
    if (a->notes.n > 0)
        buf_add_fmt(b, "\nNot translated exactly (%zu):\n", a->notes.n);
    VEC_EACH (&a->notes, struct import_note *, note)
        add_note(b, *note);
    buf_add_fmt(b, "\nNot read: %s.\n\nBefore you use the files:\n", r->service->not_read);
    if (!has_base)
        buf_add_str(
            b,
            STR("  Replace the placeholder receivers in global.yml. They cannot deliver pages.\n"));
    buf_add_str(
        b, STR("  Review who is paged by the policy " IMPORT_ROOT_POLICY " in global.yml.\n"
               "  Check that each login in web.yml is an imported user or is in access.accounts.\n"
               "  Review the standby steps of the edges, which do not use these schedules.\n"
               "  Run \"tocsinctl check-config\" on global.yml.\n\n"));
}

/* No service calculates whom a policy pages, so this verdict comes from the translation. */
static void add_policy_verdict(struct buf *b, const struct account *a)
{
    size_t exact = 0, teams = 0;

    VEC_EACH (&a->policies, struct import_policy *, it) {
        const struct import_object *o = &(*it)->o;

        exact += !o->differs;
        if (!o->differs)
            continue;
        buf_add_fmt(b, "Policy %s (%s) differs:\n", o->title, o->name);
        VEC_EACH (&o->notes, const char *, note)
            buf_add_fmt(b, "  %s\n", *note);
    }
    VEC_EACH (&a->teams, struct import_team *, team) {
        teams += (*team)->has_conditions;
        if ((*team)->has_conditions)
            buf_add_fmt(
                b, "The routing rules of team %s differ, because their conditions were left out.\n",
                (*team)->o.title);
    }
    buf_add_fmt(b, "Escalation policies: %zu of %zu were translated exactly", exact, a->policies.n);
    if (teams > 0)
        buf_add_fmt(b, ", and the routing rules of %zu team%s differ", teams,
                    teams == 1 ? "" : "s");
    buf_add_str(b, STR(".\n"));
}

static int write_and_compare(const struct reader *r, const char *directory, struct str base,
                             struct buf *report, size_t *ret_differences, struct err *err)
{
    struct generated_files files = import_files_generate(r->a, base);
    struct import_comparison c = {0};
    int rc = 0;

    for (size_t i = 0; i < files.n && rc == 0; i++)
        rc = write_file(r->a->arena, directory, files.v[i], err);
    if (rc < 0)
        return rc;
    rc = import_comparison_open(&c, r->a, directory, NULL, err);
    if (rc == 0) {
        add_findings(report, r, base.n > 0);
        *ret_differences = import_comparison_run(&c, r->a, r->rendering, report).differences;
        add_policy_verdict(report, r->a);
        rc = write_file(r->a->arena, directory,
                        (struct generated_file){IMPORT_REPORT_FILE, buf_str(report)}, err);
    } else if (base.n > 0) {
        rc = err_wrap(err, "the file for --base must define the receivers that the users need, and "
                           "no users, schedules, policies or teams");
    }
    import_comparison_close(&c);
    return rc;
}

int import_output_write(const struct reader *r, const char *directory, struct str base,
                        struct buf *report, size_t *ret_differences, struct err *err)
{
    struct arena *a = r->a->arena;
    struct temp_directory temp;
    const char *staged;
    int rc = temp_directory_open(&temp,
                                 arena_fmt(a, "%s/.tocsin-import", parent_of(a, directory)).p, err);

    if (rc < 0)
        return rc;
    staged = arena_fmt(a, "%s/new", temp.path).p;
    rc = write_and_compare(r, staged, base, report, ret_differences, err);
    if (rc == 0 && rename(staged, directory) < 0)
        rc = err_set(err, -errno, "cannot create %s: %s", directory, strerror(errno));
    temp_directory_close(&temp);
    return rc;
}
