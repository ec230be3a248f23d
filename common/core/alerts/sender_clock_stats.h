/* Statistics about the senders whose timestamps look wrong. They are used for metrics and log
 * messages only, and never affect an alert or the time. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

#define SENDERS_MAX 100 /* a new sender replaces the one that was reported least recently */

struct sender {
    char host[129];   /* the host of generatorURL; may be "" */
    char address[48]; /* the client's address; may be "" */
    uint64_t expired; /* number of alerts that had already expired when they arrived */
    int64_t seen_mono_ms;
    int64_t next_log_mono_ms;
    int64_t ahead_ms; /* lower bound on the error of the sender's timestamps (Prometheus only) */
    int64_t ahead_until_mono_ms; /* when ahead_ms becomes outdated */
};

struct senders {
    struct sender v[SENDERS_MAX];
    size_t n;
};

/* Finds or adds a sender. The result is valid until the next call. */
struct sender *senders_get(struct senders *s, struct str address, struct str generator_url,
                           struct now now);
