/* The event loop. It owns a libevent base and adds the time of the current event, one-shot timers
 * on CLOCK_BOOTTIME, signal handlers, and callbacks posted from other threads.
 *
 * The loop runs on a single thread. Only loop_post may be called from other threads. */
#pragma once

#include "common/base/heap.h"
#include "common/base/now.h"

struct event_base;
struct loop;

typedef void (*loop_fn)(void *arg);
typedef void (*loop_signal_fn)(int signo, void *arg);

/* Creates a loop and makes the process ignore SIGPIPE. */
MUST_CHECK int loop_new(struct loop **ret);
/* Runs any remaining posted callbacks and frees the loop. All timers must be canceled first. */
void loop_free(struct loop *loop);

/* Returns the libevent base, for bufferevents and curl. */
struct event_base *loop_base(struct loop *loop);

/* loop_now returns the time at which the current event started, and loop_enter updates that time
 * from the clock. I/O callbacks that libevent invokes directly must call loop_enter first. The loop
 * calls it for timers, signals and posted callbacks. */
struct now loop_now(const struct loop *loop);
struct now loop_enter(struct loop *loop);

int loop_run(struct loop *loop); /* Runs until loop_stop. Returns 0 or a negative errno. */
/* Waits for one round of events and handles them. Mainly for tests. */
void loop_step(struct loop *loop);
void loop_stop(struct loop *loop);

/* A one-shot timer, allocated by the caller. Timers with equal deadlines fire in the order they
 * were set. A timer's callback may set or cancel that timer. Time spent in system suspend counts
 * toward the deadline. */
struct loop_timer {
    struct heap_node node;
    struct loop *loop;
    loop_fn fn;
    void *arg;
};

void loop_timer_init(struct loop_timer *t, struct loop *loop, loop_fn fn, void *arg);
void loop_timer_set(struct loop_timer *t, int64_t at_mono_ms); /* TIME_NEVER cancels the timer. */
void loop_timer_cancel(struct loop_timer *t); /* Does nothing if the timer is not set. */

/* Installs a signal handler that stays active until loop_free. Install only one handler per
 * signal. */
MUST_CHECK int loop_signal(struct loop *loop, int signo, loop_signal_fn fn, void *arg);

/* Schedules fn(arg) to run on the loop's thread. May be called from any thread. Callbacks run in
 * the order they were posted. */
void loop_post(struct loop *loop, loop_fn fn, void *arg);
