/* The problems that `tocsinctl status` reports. Edges and global nodes both collect findings about
 * themselves, and send them to the global node that answers the request. */
#pragma once

#include "common/base/json/json_fields.h"
#include "common/base/now.h"

struct engine_health;
struct gossip;
struct outage;
struct outbox;
struct receiver;
struct user;

/* Further findings of one check and state are replaced by a note. */
#define FINDINGS_PER_CHECK_MAX 20

/* From best to worst. A known problem matters more than an incomplete check. */
enum check_state { CHECK_OK, CHECK_UNKNOWN, CHECK_WARNING, CHECK_CRITICAL, CHECK_STATES };

enum check {
    CHECK_NODES,
    CHECK_EDGES,
    CHECK_SENDERS,
    CHECK_VERSIONS,
    CHECK_DUTY,
    CHECK_STANDBY,
    CHECK_CONFIGURATION,
    CHECK_SECRETS,
    CHECK_CERTIFICATES,
    CHECK_STORAGE,
    CHECK_CLOCKS,
    CHECK_SILENCES,
    CHECK_ONCALL,
    CHECK_PATHS,
    CHECK_USERS,
    CHECK_RECEIVERS,
    CHECK_PROBE,
    CHECKS
};

struct finding {
    enum check check;
    enum check_state state;
    struct str problem, action; /* Complete sentences. */
};

struct findings {
    struct arena *arena; /* Holds the strings. The owner frees `v` with VEC_CLEAR. */
    struct finding *v;
    size_t n, cap;
    size_t counts[CHECKS][CHECK_STATES];
};

const char *check_name(enum check c);
const char *check_state_name(enum check_state s);

/* Adds a finding whose problem is given by `fmt`, unless another node has reported the same
 * problem. `action` is what the operator should do next. A finding with CHECK_OK is a note, which
 * changes no state. */
void findings_add(struct findings *f, enum check check, enum check_state state, const char *action,
                  const char *fmt, ...) PRINTF_LIKE(5, 6);
/* Returns the state of the check's worst finding. */
enum check_state findings_state(const struct findings *f, enum check check);
/* Writes the arrays "problems", worst first, and "notes". findings_read adds the findings in those
 * arrays of an object. */
void findings_write(struct json_writer *w, const struct findings *f);
void findings_read(struct findings *f, const struct json_view *o);

/* In the next functions, `node` is a name such as "edge fra1/e1" or "global node g1". */

/* Adds the problems with the node's certificates, files and database. Writes its "version" and its
 * earliest certificate expiry, "expires_ms". */
void findings_add_health(struct findings *f, const char *node, const struct engine_health *h,
                         int64_t wall_ms, struct json_writer *w);
/* Adds the peers that the node reaches only over TCP. `gossip` is NULL without a cluster. */
void findings_add_blocked_udp(struct findings *f, enum check check, const char *node,
                              const struct gossip *gossip);
/* Adds a receiver whose last delivery failed, unless that was more than a day ago. If the receiver
 * `pages`, the finding is critical for the first hour. `option` selects the node in tocsinctl.
 * `others` is the number of other recipients with the same problem. */
void findings_add_outage(struct findings *f, const char *node, const char *option,
                         const struct outage *o, size_t others, bool pages, int64_t mono_ms);
/* Builds a page for the receiver with the outbox's templates and secrets, and adds any error. The
 * page is not sent. `user` is NULL for a shared receiver. */
void findings_try_page(struct findings *f, enum check check, const char *node,
                       const struct outbox *o, const struct receiver *r, const struct user *user,
                       struct str site, struct now now);

/* Quotes the text if necessary, for a command that the operator copies into a shell. */
const char *findings_shell_word(struct arena *a, struct str text);
/* Formats a duration for people, such as "45s", "12m" or "89d". */
const char *findings_duration(struct arena *a, int64_t ms);
