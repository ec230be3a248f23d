#include "tests/sim/known_failures/known_failures.h"

#include "common/base/vec.h"

/* The first row that matches a check applies. A name that ends in a dot matches a whole rule. A
 * check without a harm cannot be listed, so new checkers are strict by default. */
static const struct {
    const char *check, *harm;
} harms[] = {
    {"Quiet.after_acknowledgement", NULL},
    {"Quiet.while_snoozed", NULL},
    {"True.acknowledgement_lost", NULL},
    {"Paged.", "late_page"},
    {"Escalates.", "late_page"},
    {"RightPerson.", "wrong_step"},
    {"True.", "wrong_state"},
    {"Quiet.", "extra_page"},
    {"Once.", "extra_page"},
    {"Bounded.", "extra_page"},
    {"Ends.", "wrong_followup"},
    {"I3", "extra_page"},
};

static const char *harm_of(struct str check)
{
    if (str_ends(check, STR(NEVER_SENT)))
        return NULL;
    for (size_t i = 0; i < ARRAY_SIZE(harms); i++) {
        struct str name = str_from(harms[i].check);

        if (str_ends(name, STR(".")) ? str_starts(check, name) : str_eq(check, name))
            return harms[i].harm;
    }
    return NULL;
}

static bool is_listed(const struct known_failures *list, const char *arguments, const char *check)
{
    VEC_EACH (list, const struct known_failure, entry) {
        if (strcmp(entry->arguments, arguments) == 0 && strcmp(entry->check, check) == 0)
            return true;
    }
    return false;
}

/* Returns the problem with the line, or NULL. */
static const char *add_entry(struct known_failures *list, struct str line)
{
    struct known_failure entry;
    struct str harm, check;

    if (!str_split(&line, ' ', &harm) || !str_split(&line, ' ', &check) ||
        !str_contains(line, STR("--seed ")))
        return "expected a harm, a check, and arguments that include --seed";
    if (harm_of(check) == NULL)
        return "this check cannot be listed, so fix the failure";
    if (!str_eq_c(harm, harm_of(check)))
        return "this check has another harm, so use the entry that the failed run prints";
    str_copy(entry.check, sizeof(entry.check), check);
    str_copy(entry.arguments, sizeof(entry.arguments), line);
    if (is_listed(list, entry.arguments, entry.check))
        return "this failure is already listed";
    *VEC_PUSH(list) = entry;
    return NULL;
}

bool known_failures_read(const char *path, struct known_failures *list)
{
    FILE *f = fopen(path, "re");
    const char *problem = NULL;
    char text[512];
    int number = 0;

    if (f == NULL) {
        perror(path);
        return false;
    }
    while (problem == NULL && fgets(text, sizeof(text), f) != NULL) {
        struct str line = str_trim((struct str){text, strcspn(text, "#")});

        number++;
        problem = line.n > 0 ? add_entry(list, line) : NULL;
    }
    (void)fclose(f);
    if (problem != NULL)
        fprintf(stderr, "%s:%d: invalid known failure: %s\n", path, number, problem);
    return problem == NULL;
}

static bool has_failed(const struct failed_checks *failed, const char *check)
{
    for (size_t i = 0; i < failed->n; i++) {
        if (strcmp(failed->v[i], check) == 0)
            return true;
    }
    return false;
}

bool known_failures_match(const struct known_failures *list, const char *arguments,
                          const struct failed_checks *failed)
{
    bool matches = true;

    for (size_t i = 0; i < failed->n; i++) {
        const char *check = failed->v[i], *harm = harm_of(str_from(check));
        bool is_known = is_listed(list, arguments, check);

        if (harm == NULL)
            printf("# must be fixed: %s %s\n", check, arguments);
        else
            printf("# %s failure: %s %s %s\n", is_known ? "known" : "new", harm, check, arguments);
        matches &= is_known;
    }
    VEC_EACH (list, const struct known_failure, entry) {
        if (strcmp(entry->arguments, arguments) != 0 || has_failed(failed, entry->check))
            continue;
        printf("# unexpected pass, remove from the list: %s %s\n", entry->check, arguments);
        matches = false;
    }
    return matches;
}

bool failed_checks_add(struct failed_checks *failed, const char *check)
{
    if (has_failed(failed, check))
        return false;
    *VEC_PUSH(failed) = xstrdup(check);
    return true;
}

void failed_checks_clear(struct failed_checks *failed)
{
    for (size_t i = 0; i < failed->n; i++)
        free(failed->v[i]);
    VEC_CLEAR(failed);
}
