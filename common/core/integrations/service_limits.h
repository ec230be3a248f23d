/* What each service takes, one row an integration, each from the service's own documentation: how
 * long its texts and messages may be, what its refusals mean, when to come back, which words it
 * knows. An integration says what its service is told, and reads what it answers; what follows from
 * a limit or a refusal is the same for all of them and stands in integrations.c:
 *   too large   built anew of fewer alerts, then with shorter texts; a refusal for size (413, or
 *               the words of a row) is answered so at once, within the same attempt
 *   passing     tried again, not before the time that the service asks for
 *   final       given up
 * Rows of what people read in a chat are in services_chat.c, the others in services_incident.c. */
#pragma once

#include "common/core/integrations/message.h"

/* What counts into a length. */
enum service_unit {
    SERVICE_RUNES, /* code points */
    SERVICE_BYTES,
    SERVICE_UTF16, /* code units: two for what is beyond U+FFFF */
    SERVICE_HTML,  /* the same of what is seen of HTML: no tags, and one for an entity */
};

struct service_limit {
    const char *name; /* the entry's key */
    size_t max;       /* 0: no limit is known */
    enum service_unit unit;
    /* It lists alerts. One that is too long is made of fewer alerts, of a single one it is cut; it
     * says how many are missing. All other texts are made of all alerts, and cut. */
    bool lists;
};

enum service_meaning { SERVICE_AS_JUDGED, SERVICE_PASSING, SERVICE_FINAL, SERVICE_TOO_LARGE };

/* Of what judge has not taken for a success. The first one that fits counts, and those that hold
 * for every service come last: 408 and 429 are passing, 413 is too large. */
struct service_answer {
    int status;        /* 0: any */
    const char *words; /* somewhere in the answer's body; NULL: any */
    enum service_meaning means;
};

/* Where a refusal says how long to wait, beside Retry-After, before which it counts. */
struct service_wait {
    const char *member; /* a number in its JSON: "parameters/retry_after" */
    const char *after;  /* or the words before the number, wherever they stand */
    int64_t unit_ms;
    int64_t whole_ms_above; /* a whole number above this one is of milliseconds; 0: never */
    int64_t least_ms;       /* whatever it says, and when there was no answer */
};

/* A value that must be one of a few words. */
struct service_word {
    const char *name;  /* the entry's key */
    const char *said;  /* in any case of its letters; NULL: anything else, the last of its name */
    const char *taken; /* what the service gets instead */
};

struct service {
    const char *name; /* the integration's */
    const char *documents[6];
    struct service_limit texts[8];
    size_t body_bytes_max; /* of a request; 0: no limit is known */
    struct service_answer answers[16];
    struct service_wait wait;
    const struct service_word *words; /* ends with a name of NULL */
};

/* Both end with a name of NULL. */
extern const struct service services_chat[], services_incident[];

/* Never NULL: one without a row knows nothing. */
const struct service *service_find(const char *name);

/* A text of the entry, rendered, as long as the service takes it. A list of several alerts that has
 * no room fails the message by -E2BIG, upon which build is called with fewer. */
struct str service_text(struct message *m, const char *name, struct str text);
/* The same of a text that has been rendered, and of all alerts if it is no list. */
struct str service_fit(struct message *m, const char *name, struct str rendered);
/* Whether a list that has no room is to fail so; else it is cut. Of a single alert it is cut; but
 * if it was as long with more of them it lists nothing, and is then built and cut of all alerts. */
bool service_needs_fewer_alerts(struct integration_call *c, struct str text);
/* What the service takes for a word that has been rendered; itself if there is no row. */
struct str service_word(const struct integration_call *c, const char *name, struct str said);

/* What a refusal means, and how long to wait at least. */
enum service_meaning service_meaning(const struct service *s, const struct engine_delivery *d);
int64_t service_wait_ms(const struct service *s, const struct engine_delivery *d);
