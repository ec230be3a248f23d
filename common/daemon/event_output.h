/* Alertmanager's events: from the engine's output to the outputs of `event_recorder`. */
#pragma once

struct daemon;
struct event_recorder_config;

/* From now on events go there (NULL: nowhere). Takes over a reference to the owner, in which c
 * lies, and gives it back by unref, which is the same each time. */
void daemon_set_events(struct daemon *d, const struct event_recorder_config *c, void *owner,
                       void (*unref)(void *owner));
