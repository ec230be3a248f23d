/* Reads the system clocks and the kernel's random number generator. Other modules use these
 * functions unless an external interface, such as OpenSSL, pthreads or systemd, needs its own
 * source. */
#pragma once

#include "common/base/now.h"

struct now clock_now(void);  /* Reads both CLOCK_BOOTTIME and CLOCK_REALTIME. */
int64_t clock_mono_ms(void); /* Reads CLOCK_BOOTTIME, which also advances during system suspend. */
int64_t clock_mono_us(void); /* Reads CLOCK_BOOTTIME in microseconds, for measuring durations. */
int64_t clock_wall_ms(void); /* Reads CLOCK_REALTIME. */

void entropy_fill(void *p, size_t n); /* Fills p using getrandom(2). Aborts if that call fails. */
uint64_t entropy_seed(void);          /* Returns a random seed for rand_seed. */
