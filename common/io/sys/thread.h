/* Starts background threads. They block all signals, so that signals are left to the event loop's
 * thread. */
#pragma once

#include "common/base/base.h"

#include <pthread.h>

/* Returns 0 or a negative errno. */
MUST_CHECK int thread_start(pthread_t *ret, void *(*run)(void *arg), void *arg);
