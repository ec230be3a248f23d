#include "common/cli/check/check_output.h"

#include "common/base/vec.h"
#include "common/cli/lib/text_input.h"
#include "common/cli/lib/time_args.h"
#include "common/core/config/lint_receivers.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/template_files.h"

#include <stdio.h>

static bool passes(const struct error_list *warnings, enum strictness strict)
{
    return strict == CHECK_LENIENT ||
           warnings->n == (strict == CHECK_PEDANTIC ? 0 : warnings->notes);
}

/* Prints the errors of the report, followed by its warnings, which are labeled as such. */
static void print_reports(const struct config_report *r)
{
    struct buf b CLEARED = BUF_EMPTY;

    config_report_add_errors(&b, r);
    config_report_add_warnings(&b, r);
    (void)fwrite(b.p, 1, b.n, stdout);
}

bool print_result(const struct named_file *f, const struct config_report *r, enum strictness strict)
{
    const char *other =
        r->errors.n > 0 ? config_kind_other(f->path, buf_str(&f->text), f->kind) : NULL;

    /* amtool prints its only error directly after "FAILED: ", so our first error goes there too. */
    (void)printf("Checking '%s'  %s", f->path, r->errors.n > 0 ? "FAILED: " : "SUCCESS\n");
    print_reports(r);
    if (other != NULL)
        (void)printf("%s: this looks like %s\n", f->path, other);
    return r->errors.n == 0 && passes(&r->warnings, strict);
}

/* Loads the templates and prints a separate result for them, as amtool does. Returns NULL on
 * error. */
static struct template_set *print_templates(struct str_list patterns)
{
    struct template_set *set = NULL;
    struct error_list m CLEARED_ERRORS = {0};
    int rc;

    rc = template_files_load(patterns, &set, &m);
    (void)printf(" - %zu templates\n", patterns.n);
    if (patterns.n > 0 && rc == 0)
        (void)printf("  SUCCESS\n");
    VEC_EACH (&m, struct error_entry, it)
        (void)printf("  FAILED: %s\n", it->text);
    return set;
}

bool print_warnings(const char *path, struct error_list *found, enum strictness strict)
{
    bool good = passes(found, strict);

    VEC_EACH (found, struct error_entry, it)
        (void)printf("%s:%d: %s%s\n", path, it->line, it->text,
                     it->note ? " (note)"
                     : strict ? ""
                              : " (warning)");
    if (found->left_out > 0)
        (void)printf("%s: %zu more warnings are not shown\n", path, found->left_out);
    error_list_clear(found);
    return good;
}

void check_rendering(struct template_check_input s, struct error_list *found)
{
    s.zones = cli_template_zones();
    s.now = clock_now();
    (void)template_check_config(&s, found);
}

bool check_templates(const char *path, struct str_list patterns, struct template_check_input s,
                     enum strictness strict)
{
    struct template_set *set = print_templates(patterns);
    struct error_list found = {0};

    if (set == NULL)
        return false;
    s.templates = set;
    check_rendering(s, &found);
    template_set_free(set);
    return print_warnings(path, &found, strict);
}

bool print_receiver_lints(const char *path, const struct receivers *all, enum strictness strict)
{
    struct error_list found = {0};

    for (size_t i = 0; i < all->n; i++)
        lint_receiver(&all->v[i], &found);
    return print_warnings(path, &found, strict);
}
