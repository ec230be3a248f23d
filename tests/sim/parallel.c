#include "tests/sim/parallel.h"

#include <assert.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

void *parallel_rows(size_t n, size_t size)
{
    void *rows = mmap(NULL, n * size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

    assert(rows != MAP_FAILED);
    return rows;
}

void parallel_rows_free(void *rows, size_t n, size_t size)
{
    (void)munmap(rows, n * size);
}

bool parallel_run(size_t jobs, size_t n, void (*work)(size_t i, void *row, const void *arg),
                  void *rows, size_t size, const void *arg)
{
    atomic_size_t *next = parallel_rows(1, sizeof(*next));
    bool ok = true;
    int status;

    (void)fflush(NULL);
    for (size_t j = 0; j < jobs; j++) {
        pid_t pid = jobs > 1 ? fork() : 0;

        assert(pid >= 0);
        if (pid > 0)
            continue;
        for (size_t i; (i = atomic_fetch_add(next, 1)) < n;)
            work(i, (char *)rows + i * size, arg);
        if (jobs > 1)
            exit(EXIT_SUCCESS);
    }
    while (jobs > 1 && wait(&status) > 0)
        ok &= WIFEXITED(status) && WEXITSTATUS(status) == EXIT_SUCCESS;
    parallel_rows_free(next, 1, sizeof(*next));
    return ok;
}
