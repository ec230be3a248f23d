/* Defines the interface that every integration implements: a table of settings, a function that
 * builds a request, and a response handler. Neither function performs I/O. The implementations are
 * in services/, and their shared helpers are in message_helpers.h.
 *
 * An attempt starts with `build`, which creates a request from the configuration and the notice.
 * The response handler then decides whether the message was delivered, should be retried, has
 * failed permanently, or needs another request in the same attempt (VERDICT_NEXT). A retry is a new
 * attempt and calls `build` again, so it uses the current secrets and renders the templates
 * again. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/core/integrations/secret_file_table.h"
#include "common/core/model/notice.h"
#include "common/core/schema/am_global_section.h"
#include "common/core/template/brevity.h"
#include "common/core/template/template.h"

/* A value that one configured integration caches between notifications, such as an access token. It
 * is lost when the configuration is replaced or the process exits. */
struct integration_memory {
    char *text; /* Owned. NULL if nothing is cached. */
    int64_t until_mono_ms;
};

struct rand;
struct service;
struct aws_environment;

/* The inputs of an attempt other than the notice and the configuration. All members are borrowed,
 * and any of them may be zero or NULL. */
struct integration_env {
    const struct template_set *templates; /* Must not be NULL when a request is built. */
    const struct secret_files *files;
    struct now now;
    struct template_zones zones;
    struct str version;                /* Alertmanager version reported in User-Agent. */
    struct str host;                   /* Local host name, used in Message-Id. */
    struct labels route_labels;        /* The rendered value of .RouteLabels. */
    struct rand *rand;                 /* If NULL, zeros are used instead of random numbers. */
    const struct aws_environment *aws; /* May be NULL, and may change between engine steps. */
    struct integration_memory *memory;
    /* If not NULL, all templates of the message share one limit, and this counts their steps. */
    uint64_t *template_work;
};

/* What a global node supplies to an integration that has buttons (see buttons.h). */
struct message_buttons {
    struct str token; /* Sent back with each press. Empty if the message gets no buttons. */
    struct str url;   /* Where a phone posts the token. */
    int64_t snooze_ms;
};

#define MESSAGE_HANDLE_MAX 128

/* The state of one attempt, from building the first request to handling the last response. All
 * results are allocated in `arena`, which lives as long as the attempt. */
struct integration_call {
    const void *config;
    const struct notice *notice;
    const struct integration_env *env;
    struct arena *arena;
    /* Data that persists between notifications for a group, like Alertmanager's receiver_data. It
     * starts as the data saved by the previous notification, or empty for the first notification of
     * an incident. Its final value is saved once this notification has been sent. */
    struct labels receiver_data;
    /* Service-specific state that `build` leaves for the response handler, such as the position in
     * a sequence of requests. NULL at the start of an attempt. */
    void *flow;
    unsigned retries; /* Number of earlier tries for this message, except those with status 429. */
    bool truncated;   /* True if a string was truncated to fit the service's limit. */
    /* Number of alerts that did not fit in the message. The next attempt for the same notice starts
     * without them. */
    size_t omitted_alerts;
    struct str ignored_error; /* A template error that did not stop the message from being built. */
    /* The next four members are set by `build` if the notice is a page or a follow-up. */
    struct str address; /* The page's destination (see pinned_destination.h). */
    /* True if this follow-up goes to a service key that has been removed from the configuration. */
    bool to_former_key;
    /* True if this repeat continues the open page, as notice_page.repeats_open requested. */
    bool continues_open_page;
    /* How long the service keeps escalating by itself. TIME_NEVER means until the page is closed,
     * and 0 means that the service does not escalate. */
    int64_t escalates_ms;
    bool is_informational; /* Set by the sender for a notice that must not wake its recipient. */
    struct message_buttons buttons; /* Set by the sender. */
    /* Identifies the accepted page at the service, so that it can be updated or polled later. It is
     * empty unless the integration needs it, and has at most MESSAGE_HANDLE_MAX bytes. */
    struct str handle;
    struct str page_handle; /* Set by the sender of a follow-up to the latest `handle`, or "". */
    /* The remaining members are internal state of integration_build. */
    const struct integration *integration;
    struct str template_error; /* Error from the first template that failed. */
    /* Error from a destination template that uses a contact the user does not have. If set, the
     * message is not sent. */
    struct str address_error;
    /* If true, failed templates are replaced with fallback text (see message_helpers.h). */
    bool use_fallbacks;
    const struct service *service; /* The service's limits (see service_limits.h). */
    /* The complete notice. `notice` may have fewer alerts and shorter labels and annotations. */
    const struct notice *whole;
    size_t text_max; /* Maximum bytes per label or annotation value, or 0 for no limit. */
    /* True if a template called .AlertsBeyond and so reports the number of omitted alerts
     * itself. */
    bool counted;
    struct message_brevity brevity; /* How much of tocsin's default text the message has. */
    size_t body_bytes;              /* Body size of the most recent request. */
    /* Size in bytes of the last alert list that was too long, or 0 if none was. */
    size_t oversized_list_bytes;
    /* True if the oversized text does not shrink with fewer alerts. It is then rendered from all
     * alerts and truncated. */
    bool list_never_shrinks;
};

enum verdict { VERDICT_SENT, VERDICT_RETRY, VERDICT_GIVE_UP, VERDICT_NEXT };

struct integration_result {
    enum verdict verdict;
    int64_t delay_ms; /* For VERDICT_RETRY, the minimum delay. If 0, the normal backoff applies. */
    /* For VERDICT_RETRY and VERDICT_GIVE_UP, Alertmanager's failure reason, such as clientError,
     * serverError, authError, rateLimited or other. */
    const char *reason;
    /* For VERDICT_RETRY and VERDICT_GIVE_UP, the error message. If empty, a message with the status
     * code is used. */
    struct str error;
    bool opted_out; /* True if the message was rejected because the recipient has opted out. */
    /* For VERDICT_SENT, a log message about any part that the service rejected, such as some of the
     * recipients. */
    struct str partial_failure;
    /* For VERDICT_SENT, a log message about a setting that is out of date and should be changed. */
    struct str config_warning;
};

struct integration {
    const char *name; /* Name as in Alertmanager's logs, such as "webhook" or "slack". */
    /* Describes one item of the integration's configuration list, and is named after that list (for
     * example, webhook_configs). */
    struct config_section section;
    /* True for tocsin extensions, which are not allowed in Alertmanager's configuration files. */
    bool is_extension;
    /* True if a program processes the alerts individually, so every alert must be delivered, in
     * several messages if necessary. Otherwise a single message is sent that states how many alerts
     * were omitted. */
    bool is_itemized;
    /* True if the service pages people itself. Each page opens an alert there under a separate key,
     * and that alert stays open until it is closed. */
    bool keeps_pages;
    /* True if keys are shared across the whole account, so the service merges messages from
     * different senders that use the same key. */
    bool has_shared_keys;
    /* The user defines the payload, so any of its texts may be the main text of the message. */
    bool has_free_form_body;
    bool is_quiet;   /* A message cannot be expected to wake anyone, as in a chat or a mailbox. */
    bool is_phone;   /* Every message goes to one person's phone, so digests are the default. */
    bool is_mailbox; /* Digests are the default if it is a contact method of a user. */
    bool tracks_incidents; /* The service keeps a record of each incident, so it gets no digests. */
    /* Validates and completes the settings after they have inherited from `global`, for example to
     * report a value that is set in neither place. */
    int (*complete)(void *config, const struct am_global *global, struct arena *a, struct err *err);
    /* Called for each earlier integration of the same type in the same receiver, with that
     * integration's settings in `other`. May be NULL. */
    void (*note_sibling)(void *config, const void *other);
    /* Builds the first request of an attempt into *ret, allocating from the call's arena. The
     * caller sets the request's id, kind and queue.
     *
     * Returns 0 if there is a request to send, and 1 if there is nothing to send, which counts as
     * success. -EAGAIN causes a retry, and -E2BIG causes a rebuild with fewer alerts. Any other
     * error is permanent. */
    int (*build)(struct integration_call *c, struct engine_send *ret, struct err *err);
    /* Interprets a response. It is called for complete responses (SEND_ANSWERED) and for a 2xx
     * response with an incomplete body, in which case only VERDICT_SENT and VERDICT_NEXT are
     * honored. It is also called for an incomplete 413 response.
     *
     * *next starts zeroed. With VERDICT_NEXT, the handler stores the next request in it. With
     * VERDICT_SENT, it may store an email for the recipients that were temporarily rejected. */
    struct integration_result (*handle_response)(struct integration_call *c,
                                                 const struct engine_delivery *d,
                                                 struct engine_send *next);
    /* Returns true if the last request must not be retried when it gets no response. If this
     * callback is NULL, such requests are always retried. */
    bool (*is_final_unanswered)(const struct integration_call *c);
};

/* Calls the integration's `build` and adds a User-Agent header if there is none. A message that is
 * too large is rebuilt with fewer alerts. */
MUST_CHECK int integration_build(const struct integration *in, struct integration_call *c,
                                 struct engine_send *ret, struct err *err);
/* Returns the result of a request, whatever its outcome, and calls the integration's response
 * handler if there was a response. Any further request is stored in *next. */
struct integration_result integration_handle_response(const struct integration *in,
                                                      struct integration_call *c,
                                                      const struct engine_delivery *d,
                                                      struct engine_send *next);
/* Copies a request from the call's arena into `a`, so that it can be part of an engine step's
 * output. */
struct engine_send integration_copy_send(const struct engine_send *s, struct arena *a);

/* Defines the send_resolved setting, which comes first in every integration's table. `otherwise` is
 * the default, either "true" or "false". */
#define SEND_RESOLVED(otherwise) \
    KEY(send_resolved, BOOL, "Whether to send a notification when alerts are resolved.", \
        .fallback = (otherwise), .tocsin_default = "true", .always = true)
/* Defines the retrigger_after setting for a service that escalates by itself. The configuration
 * struct must have a member `int64_t retrigger_ms`. */
#define RETRIGGER_AFTER \
    KEY_AT(retrigger_after, retrigger_ms, DURATION, \
           "How long the service escalates an open page on its own. After this time, the next " \
           "repeat of the escalation policy triggers a new page. If `0`, every repeat triggers a " \
           "new page. " \
           "Not allowed in `alertmanager.yml`.", \
           .fallback = "1h", .max = 7 * MS_PER_DAY, .omit_default = true, .tocsin_only = true)
/* Defines the timeout setting. The configuration struct must have a member `int64_t timeout_ms`. */
#define ATTEMPT_TIMEOUT(...) \
    KEY_AT(timeout, timeout_ms, GO_DURATION, \
           "Timeout for one delivery attempt. If unset or `0`, the timeout is 30 seconds for " \
           "pages. For other notifications, it starts at 1 minute and doubles with each retry.", \
           __VA_ARGS__)

#define TEMPLATE_CALL(name) "{{ template \"" name "\" . }}"
