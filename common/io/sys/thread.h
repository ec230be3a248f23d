/* Threads beside the loop's. Signals are the loop's: they block all. */
#pragma once

#include "common/base/base.h"

#include <pthread.h>

MUST_CHECK int thread_start(pthread_t *ret, void *(*run)(void *arg), void *arg); /* 0, or -errno */
