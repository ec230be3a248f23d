/* BSD queue macros, plus TAILQ_FOREACH_SAFE, which glibc's sys/queue.h lacks. */
#pragma once

#include <sys/queue.h>

#ifndef TAILQ_FOREACH_SAFE
#define TAILQ_FOREACH_SAFE(var, head, field, next) \
    for ((var) = TAILQ_FIRST(head); (var) != NULL && ((next) = TAILQ_NEXT(var, field), 1); \
         (var) = (next))
#endif

/* TAILQ_REMOVE updates the head through the element's back pointer, which the static analyzer
 * cannot follow. This equivalent version names the head, so that a loop that frees the first
 * element until the queue is empty is not reported as a use after free. */
#ifdef __clang_analyzer__
#undef TAILQ_REMOVE
#define TAILQ_REMOVE(head, element, field) \
    do { \
        if (TAILQ_NEXT(element, field) != NULL) \
            TAILQ_NEXT(element, field)->field.tqe_prev = (element)->field.tqe_prev; \
        else \
            (head)->tqh_last = (element)->field.tqe_prev; \
        if (TAILQ_FIRST(head) == (element)) \
            TAILQ_FIRST(head) = TAILQ_NEXT(element, field); \
        else \
            *(element)->field.tqe_prev = TAILQ_NEXT(element, field); \
    } while (0)
#endif
