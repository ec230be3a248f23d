/* A mail handed over by SMTP (RFC 5321) on a connection that stands: the dialogue and its TLS, on
 * the loop. One mail a connection, as Alertmanager does. What users see: docs/operate/receivers.md.
 *
 * libcurl speaks SMTP, too, but waits for the answers to the end of DATA and to QUIT with the whole
 * loop, takes one password for all mechanisms, and ranks these itself:
 * docs/decisions/own-smtp.md. */
#pragma once

#include "common/io/client/client.h"
#include "common/io/client/transport.h"

struct smtp;
struct smtp_sessions; /* all of a client's, those that say good-bye included */

#define SMTP_LINE_BYTES_MAX KIB(4)    /* of an answer */
#define SMTP_ANSWER_BYTES_MAX KIB(64) /* of all its lines */
#define SMTP_QUIT_MS 2000             /* for the answer to QUIT, which nobody waits for */

/* Called once, from the loop, unless it is aborted. r is lent: outcome, status, body (the text of
 * the last answer), error. The session goes on by itself to say QUIT. */
typedef void (*smtp_on_end)(struct client_result *r, void *arg);

struct smtp_options {
    struct loop *loop;
    struct smtp_sessions *sessions;
    struct client_transport *transport; /* checked; the session keeps a reference */
    const struct engine_mail *mail;     /* lent until on_end */
    struct str body;                    /* likewise; lines end with CRLF */
    int fd;                             /* connected; taken */
    int64_t due_mono_ms;
    smtp_on_end on_end;
    void *arg;
};

struct smtp_sessions *smtp_sessions_new(void);
void smtp_sessions_free(struct smtp_sessions *all); /* aborts them; NULL is fine */

struct smtp *smtp_new(const struct smtp_options *o);
void smtp_abort(struct smtp *s); /* closes, without on_end; NULL is fine */
