/* What people do to an incident, besides acks and resolves: notes, as edges on standby take them,
 * the next step at once, more people to be paged, another team or user. Any node takes such a deed
 * and all have it. It never changes, but for `paged`, `told` and `answered`.
 *
 * A node tells all deeds of an incident that it knows in one register like the incident's position
 * (mirrors.h), under the name "deeds/ID": it travels and is stored as those are. What two nodes say
 * adds up. */
#pragma once

#include "common/base/str.h"
#include "global/core/incident/timeline.h"

#include <stdbool.h>
#include <stdint.h>

#define DEEDS_KEY "deeds/"
#define DEEDS_MAX 40       /* of an incident; then the oldest goes, but from timelines */
#define DEED_TEXT_MAX 1000 /* as at an edge */
#define DEED_ACK_N 16      /* of an ack's id */

struct global;
struct incident;
struct metrics;
struct mirror_kind;
struct out;

enum deed_kind { DEED_NOTE, DEED_ESCALATED, DEED_RESPONDER, DEED_REASSIGNED, DEED_KINDS };

struct deed {
    char id[17];
    char what[16]; /* deed_word of its kind */
    char by[129], text[DEED_TEXT_MAX + 1];
    int64_t at_wall_ms;
    int64_t heard_mono_ms; /* when this process did */
    struct {
        unsigned lap, phase, round;
        int step;
    } at; /* DEED_ESCALATED, DEED_REASSIGNED: they speak of what follows this step */

    /* DEED_RESPONDER, DEED_REASSIGNED (responders.h) */
    char whom[9]; /* user, schedule, team */
    char name[129];
    unsigned n;
    bool paged;    /* the node that pages has made their marks */
    bool told;     /* another one has, so that an older version hears of them */
    bool answered; /* One of the requested people has acknowledged. */
    char acks[64 * DEED_ACK_N + 1];
};

struct deeds { /* oldest first */
    struct deed *v;
    size_t n, cap;
};

extern const struct mirror_kind action_mirror_kind;

/* Returns a number that is unique in this process, for the ID of an action or an
 * acknowledgement. */
uint64_t actions_next_number(struct global *g);

const char *deed_word(enum deed_kind kind);
const struct deed *deed_find(const struct incident *i, struct str id); /* NULL */

/* Completes d, which has what, by and text, and has it in force. Whoever asks again soon adds
 * nothing: *d is that one then, and it is false. */
bool deed_do(struct global *g, struct incident *i, struct deed *d, struct out *out);

bool deed_is(const struct deed *d, enum deed_kind kind);
/* As it stands in a timeline. */
struct new_entry deed_entry(const struct deed *d, struct arena *a);

/* What people want last about the step that follows the present one: at once, or, as they have
 * given the incident to a user, later. NULL: nothing. */
const struct deed *deeds_wish(const struct incident *i);

/* The register, once the incident has changed. */
void deeds_tell(struct global *g, const struct incident *i, struct out *out);
/* What was told of it before it existed here. */
void deeds_join(struct global *g, struct incident *i, struct out *out);
void deeds_forget(struct global *g, const struct incident *i, struct out *out);

/* The deed is on this node's disk, and told: what another one asks. */
bool deed_is_kept(const struct global *g, const struct incident *i, struct str id);

void deeds_metrics(const struct global *g, struct metrics *m);
