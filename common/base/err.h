/* Human-readable error reporting. By convention, a function returns 0 or a negative errno, and
 * fills in *err (its last parameter, which may be NULL) only on failure. struct err has a fixed
 * size, so reporting an error never allocates. */
#pragma once

#include "common/base/base.h"

#include <errno.h>

struct err {
    int code; /* Negative errno. */
    char text[1000];
};

/* Fills in *err and returns `code`, so that callers can write `return err_set(err, -EINVAL, …)`. */
int err_set(struct err *err, int code, const char *fmt, ...) PRINTF_LIKE(3, 4);
/* Prepends the formatted text and ": " to the message. Returns err->code, or -EINVAL if err is
 * NULL. */
int err_wrap(struct err *err, const char *fmt, ...) PRINTF_LIKE(2, 3);

/* The static analyzer does not look into variadic functions, so it assumes that err_set can return
 * 0 and that a function which failed has succeeded without setting its results. Wrap any function
 * that always returns a negative errno in the same way. */
#ifdef __clang_analyzer__
static inline int err_assume_negative(int code)
{
    ANALYZER_ASSUME(code < 0);
    return code;
}
#define err_set(...) err_assume_negative(err_set(__VA_ARGS__))
#define err_wrap(...) err_assume_negative(err_wrap(__VA_ARGS__))
#endif

/* A list of the errors found in one file, with line numbers, so that the user can fix them all in
 * one pass. */
struct error_list {
    struct error_entry {
        int line;  /* 1-based, or 0 if no line applies. */
        bool note; /* True for advice about valid input. Notes are stored in a list of warnings. */
        char text[480];
    } * v;
    size_t n, cap;
    size_t left_out; /* Number of errors dropped because of ERROR_LIST_MAX. */
    size_t notes;    /* Number of entries in v that are notes. */
};

#define ERROR_LIST_MAX 100

void error_list_init(struct error_list *m);
void error_list_clear(struct error_list *m);
void error_list_add(struct error_list *m, int line, const char *fmt, ...) PRINTF_LIKE(3, 4);
/* Adds a note: advice that only `check-config --pedantic` treats as a failure. Notes have their own
 * limit, so they never displace a warning. Notes beyond that limit are dropped. */
void error_list_add_note(struct error_list *m, int line, const char *fmt, ...) PRINTF_LIKE(3, 4);
