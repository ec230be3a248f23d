/* Everything that a global node needs only for a rolling upgrade from 0.8.0, which has protocol 1.
 * That release uses a feature only after its peers have reported a flag for it. Empty this file
 * after each release. */
#pragma once

#include "common/base/json/json.h"

/* A node that does not report its protocol has this one, or an even lower one. */
#define PROTOCOL_UNREPORTED 1

static inline void previous_release_put_node_flags(struct json_writer *w)
{
    static const char *const flags[] = {"snooze",        "manual_incidents", "outrank",
                                        "probe",         "link_page",        "abridged_mirrors",
                                        "message_links", "partial_mirrors",  "leave_suppressed",
                                        "edits",         "attach",           "keep_attached",
                                        "people"};

    for (size_t n = 0; n < ARRAY_SIZE(flags); n++)
        json_put_bool(w, flags[n], true);
}

/* For a stream in the relay. */
static inline void previous_release_put_edge_flags(struct json_writer *w)
{
    JSON_PUT(w, kv_bool("snooze", true), kv_bool("probe", true), kv_bool("message_links", true));
}

/* For the response to an edge's long poll. */
static inline void previous_release_put_site_flags(struct json_writer *w)
{
    JSON_PUT(w, kv_bool("snooze", true), kv_bool("message_links", true));
}

/* Without this flag, the node would limit the silence to its author's teams again. */
static inline void previous_release_put_silence_flags(struct json_writer *w)
{
    json_put_bool(w, "scoped", true);
}
