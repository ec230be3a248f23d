/* Integrates with systemd without linking libsystemd. Sends readiness, reload and watchdog
 * notifications (NOTIFY_SOCKET, WATCHDOG_USEC) and supports socket activation (LISTEN_FDS). The
 * protocols are stable and are described in sd_notify(3) and sd_listen_fds(3). Without systemd,
 * these functions have no effect. */
#pragma once

#include "common/base/err.h"

/* Sends a notification such as "READY=1\nSTATUS=text". Errors are ignored, because systemd may be
 * gone. If systemd's queue is full, notifications are sent later, in order. */
void service_notify(const char *state);
/* Sends "RELOADING=1" with the timestamp that Type=notify-reload requires. */
void service_notify_reloading(void);

/* Returns systemd's watchdog timeout, or 0 if the watchdog is disabled. */
int64_t service_watchdog_ms(void);

/* Sets *ret_n to the number of sockets passed by systemd. Their file descriptors are consecutive
 * and start at 3. Returns -EINVAL if there are none. */
MUST_CHECK int service_listen_fds(int *ret_n, struct err *err);
