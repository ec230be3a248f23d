/* The memory that skip_idle.c shares with every process below it. */
#pragma once

#include <signal.h>
#include <stdint.h>

#define CLOCK_FILE_VARIABLE "SKIP_IDLE_FILE"
#define ANY_LINK_ORDER "verify_asan_link_order=0"
#define WAKE_SIGNAL SIGURG /* A program that does not load the library ignores this signal. */

constexpr int64_t NS_PER_MS = 1'000'000;
constexpr int64_t NS_PER_S = 1'000'000'000;
constexpr int THREAD_IDS = 1 << 22; /* The kernel's upper limit for pid_max. */

struct shared_clock {
    _Atomic int64_t skipped_ns; /* How far all clocks are ahead of the real ones. */
    /* When each thread's wait ends, on the shifted CLOCK_MONOTONIC, or 0. Only the pages in use
     * take up memory. */
    _Atomic int64_t deadline_ns[THREAD_IDS];
};
