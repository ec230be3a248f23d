/* Runs independent tasks in parallel worker processes and collects their results in shared
 * memory. */
#ifndef TESTS_SIM_PARALLEL_H
#define TESTS_SIM_PARALLEL_H

#include <stdbool.h>
#include <stddef.h>

/* Allocates a zeroed array of n results that is shared with the worker processes. */
void *parallel_rows(size_t n, size_t size);
void parallel_rows_free(void *rows, size_t n, size_t size);
/* Calls work(i, row i, arg) for each i below n in up to `jobs` processes, and waits for all of
 * them. `rows` must come from parallel_rows(), and only data written there is visible to the
 * caller. Returns false if a worker exited early, in which case it has printed the reason. If
 * `jobs` is 1, the work runs in the calling process. */
bool parallel_run(size_t jobs, size_t n, void (*work)(size_t i, void *row, const void *arg),
                  void *rows, size_t size, const void *arg);

#endif
