/* Work on several processors. */
#ifndef TESTS_SIM_CREW_H
#define TESTS_SIM_CREW_H

#include <stdbool.h>
#include <stddef.h>

/* Calls work(i, row i, arg) for each i below n in up to `jobs` processes, and returns when all are
 * done. rows: of crew_rows(), zeroed; only what is written there comes back. False: a process
 * ended before its work did, and has said why. One job runs in the caller's own process. */
void *crew_rows(size_t n, size_t size);
void crew_rows_free(void *rows, size_t n, size_t size);
bool crew_run(size_t jobs, size_t n, void (*work)(size_t i, void *row, const void *arg), void *rows,
              size_t size, const void *arg);

#endif
