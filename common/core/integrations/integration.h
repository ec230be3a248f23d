/* The one shape of every integration: a field table, a pure build and a pure judge. One file each.
 *
 * An attempt begins with build, which makes a request of the configuration and the notice. judge
 * reads the answer: it has arrived, is to be tried again, never will, or the next request of the
 * same attempt is needed (VERDICT_NEXT). A retry is a new attempt and begins with build, so that
 * secrets and texts are those of its time. common/core/integrations/message.h has what they share.
 */
#pragma once

#include "common/core/engine/engine.h"
#include "common/core/integrations/secret_files.h"
#include "common/core/model/notice.h"
#include "common/core/schema/am_global.h"
#include "common/core/template/template.h"

/* What one entry of one receiver keeps in memory between notifications: a token, for one. Forgotten
 * with the configuration and with the process. */
struct integration_memory {
    char *text; /* owned; NULL: nothing */
    int64_t until_mono_ms;
};

struct rand;
struct service;
struct aws_environment;

/* The world of an attempt, beside the notice. Lent; anything may be missing (zero, NULL). */
struct integration_env {
    const struct template_set *templates; /* never NULL when something is built */
    const struct secret_files *files;
    struct now now;
    struct template_zones zones;
    struct str version;                /* of the Alertmanager that it stands for, in User-Agent */
    struct str host;                   /* this machine's name, in Message-Id */
    struct labels route_labels;        /* .RouteLabels, rendered */
    struct rand *rand;                 /* NULL: zeros are used */
    const struct aws_environment *aws; /* NULL: none; may change from step to step */
    struct integration_memory *memory;
};

/* One attempt: from build to the last judge. All results lie in the arena, which lives as long. */
struct integration_call {
    const void *config;
    const struct notice *notice;
    const struct integration_env *env;
    struct arena *arena;
    /* What was kept with the last notification about this group, unless this is the first of an
     * incident; what is left in it is kept when this one has been sent. Alertmanager's
     * receiver_data. */
    struct labels kept;
    void *flow; /* build's, for judge: what an answer is read with, where several requests stand;
                   NULL when an attempt begins */
    bool cut;   /* build made a text shorter: the service takes no more */
    size_t left_out;    /* alerts for which the message had no room; the next attempt at the same
                           notice begins without them */
    struct str ignored; /* the failure of a template that build passed over */
    /* What build has found out about a page: */
    struct str address;   /* where it goes (page_address.h) */
    bool to_former_key;   /* this follow-up goes to a key that is not configured any more */
    bool left_open;       /* it continues the open page, as notice_page.repeats_open asked */
    int64_t escalates_ms; /* how long the service goes on notifying by itself; 0: it does not */
    /* integration_build's own: */
    const struct integration *integration;
    struct str fault;              /* of the first template that failed */
    struct str astray;             /* … that says where it goes: it reaches nobody */
    bool mends;                    /* texts that fail are replaced (message.h) */
    const struct service *service; /* what it may say */
    const struct notice *whole;    /* notice may have fewer alerts, and shorter texts, than this */
    size_t text_max;               /* bytes of one text of an alert; 0: all */
    bool counted;                  /* a text says itself how many alerts it leaves out */
    size_t body_bytes;             /* of the last request */
    size_t overlong;               /* bytes of the last list that had no room; 0: none */
    bool unlisted; /* it is as long whatever the number of alerts: it is cut, of all of them */
};

enum verdict { VERDICT_SENT, VERDICT_RETRY, VERDICT_GIVE_UP, VERDICT_NEXT };

struct judgement {
    enum verdict verdict;
    int64_t delay_ms;    /* VERDICT_RETRY: at least this long; 0 leaves it to the backoff */
    const char *reason;  /* RETRY, GIVE_UP: Alertmanager's failure reason: clientError, serverError,
                            authError, rateLimited, other … */
    struct str error;    /* RETRY, GIVE_UP: what a person reads; empty: the status says it */
    struct str partly;   /* SENT: what the service did not take of it, for the log */
    struct str outdated; /* SENT: what the configuration should say instead, for the log */
};

struct integration {
    const char *name;              /* webhook, slack … as in Alertmanager's log keys */
    struct config_section section; /* an entry of webhook_configs, which is its name */
    bool own;                      /* tocsin's: files of Alertmanager's must not have it */
    /* A program reads it alert by alert: it is told of each, be it in several messages. People read
     * in one how many more there are. */
    bool is_itemized;
    /* It wakes people by itself: what a page opens there, under its own key, stays open until it is
     * closed. */
    bool keeps_pages;
    /* An account is one place for all who send to it: what two of them say under one key is one. */
    bool has_shared_keys;
    /* The user defines the payload, so any of its texts may be the main text of the message. */
    bool has_free_form_body;
    /* As the section's check, but once it has inherited from `global`: what is missing everywhere.
     */
    int (*complete)(void *config, const struct am_global *global, struct arena *a, struct err *err);
    /* The receiver has another entry of the kind before this one; NULL: what of it? */
    void (*meet)(void *config, const void *other);
    /* Fills *ret (url, method, headers, body, timeout_ms, http …; id, way and lane stay the
     * caller's), all in the arena. 1: there is nothing to be said, which is a success. -EAGAIN is
     * tried again, -E2BIG with fewer alerts; any other failure is final. */
    int (*build)(struct integration_call *c, struct engine_send *ret, struct err *err);
    /* What an answer means; only called when there is one (SEND_ANSWERED), or a 2xx whose body
     * broke off, of which SENT and NEXT count. *next is zeroed, to be filled like build's for NEXT.
     * With SENT it may be a mail for those recipients who were refused for now. */
    struct judgement (*judge)(struct integration_call *c, const struct engine_delivery *d,
                              struct engine_send *next);
    /* Whether the last request, which got no answer, must not be tried again. NULL: it may. */
    bool (*is_final_unanswered)(const struct integration_call *c);
};

/* build, with a User-Agent if it has none. What gets too large is built of fewer alerts. */
MUST_CHECK int integration_build(const struct integration *in, struct integration_call *c,
                                 struct engine_send *ret, struct err *err);
/* Of any outcome: judge when there is an answer. *next as build's. */
struct judgement integration_judge(const struct integration *in, struct integration_call *c,
                                   const struct engine_delivery *d, struct engine_send *next);
/* The send as it lies in the arena of the call, copied for a step's output. */
struct engine_send integration_copy_send(const struct engine_send *s, struct arena *a);

/* The first rows of an entry's table. otherwise: "true" or "false", without a send_resolved. */
#define SEND_RESOLVED(otherwise) \
    KEY(send_resolved, BOOL, "Tell when alerts have resolved, too.", .fallback = (otherwise), \
        .always = true)
/* For a service that escalates by itself. Its struct has `int64_t retrigger_ms`. */
#define RETRIGGER_AFTER \
    KEY_AT(retrigger_after, retrigger_ms, DURATION, \
           "How long repeats of an escalation policy leave an open page alone, so that the " \
           "service's own escalation can run. With 0s, every repeat is a new page. Not allowed " \
           "in alertmanager.yml.", \
           .fallback = "1h", .max = 7 * MS_PER_DAY, .recent = true, .own = true)
#define TEMPLATE_CALL(name) "{{ template \"" name "\" . }}"
