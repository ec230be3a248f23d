/* Sends the engine's Alertmanager-compatible events to the outputs configured in
 * `event_recorder`. */
#pragma once

struct daemon;
struct event_recorder_config;

/* Switches the event outputs to the configuration c, or disables them if c is NULL. Takes over one
 * reference to `owner`, the object that contains c, and releases it with `unref`. Every call must
 * pass the same `unref`. */
void daemon_set_events(struct daemon *d, const struct event_recorder_config *c, void *owner,
                       void (*unref)(void *owner));
