/* What users of global.yml hear besides pages: by the first of their receivers that only sends mail
 * or chat, else by the first at which nothing stays open.
 *
 * Whoever has silenced something for more than a day may have forgotten it. So its author hears of
 * it: a day before its end, and at its end. Of the nodes that are alive one tells it. Should that
 * one fail meanwhile nobody does; every node's log has it. */
#pragma once

#include "common/core/notify/outbox.h"

#define REMINDERS_MAX 1000 /* on their way; more are only in the log */

/* Why a message comes: what templates see as the notification's reason. */
#define REMINDER_SILENCE "silence"
#define REMINDER_ON_CALL "on call"

struct global;
struct global_config;
struct person;
struct silence;

struct reminder_text {
    struct str about;          /* the id of what it speaks of */
    const char *reason;        /* one of those above */
    struct str title, summary; /* the alert's name; more about it */
    struct str comment;        /* what somebody has said to it; may be "" */
    /* The configuration that defines the person, if it is not the current one; else NULL. */
    struct global_config *config;
};

extern const struct outbox_kind user_notice_kind;

/* Seeds the retry jitter from the boot ID. Call it before the first message. */
void reminders_start(struct global *g);

/* True at one of the live nodes, so that a message about `subject` is sent once. */
bool reminder_is_ours(const struct global *g, struct str subject);
/* This node tells p. */
void reminder_tell(struct global *g, const struct reminder_text *t, const struct person *p,
                   struct out *out);

/* firing: alerts that it silences. */
void reminder_add(struct global *g, const struct silence *s, size_t firing, struct out *out);
