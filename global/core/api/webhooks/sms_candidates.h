/* Works out which incidents or which digest a text message from a phone can refer to. The functions
 * change nothing. */
#pragma once

#include "common/base/buf.h"
#include "common/core/integrations/services/twilio.h"

#define CHOICE_MAX 5 /* Number of incidents, and of digests, that a response lists. */
#define ID_DIGITS_SHOWN 8

struct global;
struct incident;
struct page;
struct receiver;

/* The users and receivers that are paged at one phone number. */
struct recipients {
    struct {
        struct str name;
        bool person; /* True for a user, false for a receiver. */
    } * v;
    size_t n;
    struct str number;
};

struct candidates {
    struct incident *last;
    size_t n;
    struct buf list; /* IDs and titles of the first CHOICE_MAX incidents, one per line. */
};

/* The incidents that paged a phone number, grouped by whether a reply can refer to them. A reply
 * with an ID refers to the incidents with that ID prefix. A reply without an ID can only refer to
 * incidents whose text message reached the phone. */
struct choice {
    /* Incidents that need an acknowledgement, split into those the reply can refer to and the
     * rest. */
    struct candidates meant, others;
    /* The newest incident that the reply can refer to but that needs no acknowledgement, or
     * NULL. */
    struct incident *handled;
    /* The newest incident that the reply cannot refer to and that needs no acknowledgement, or
     * NULL. */
    struct incident *other_handled;

    /* The remaining fields describe the text messages about `meant`, if the reply has no ID. */
    uint64_t digests[CHOICE_MAX]; /* The newest digest of each incident, without duplicates. */
    size_t digests_n;
    struct buf messages;     /* The reply code and size of these digests, one per line. */
    struct candidates alone; /* The incidents that were in no digest. */
    bool repeated;           /* Some incident was in more than one message. */
};

/* Returns the settings of the receiver's integration, or NULL if it is not a Twilio integration. */
const struct twilio_config *twilio_config_at(const struct receiver *r, size_t i);

struct recipients find_recipients(const struct global *g, struct str number, struct arena *a);
/* Returns the user or receiver name under which the incident paged this phone number, or "" if it
 * did not. */
struct str paged_as(const struct incident *i, const struct recipients *c);
/* Returns whether a text message about the incident has reached the phone, as far as this node
 * knows, and its recipient is still expected to respond. */
bool was_texted(const struct global *g, const struct incident *i, const struct recipients *c,
                struct arena *a);
/* Returns the name of an unreachable site that may be sending texts on standby, or NULL. */
const char *site_that_may_text(const struct global *g);
/* Returns whether a reply without an ID could refer to a message other than the page for the
 * incident `meant`. This is the case if a site may be on standby, or if a notice was sent after the
 * page. Until the page's delivery is confirmed, it is also the case if the phone recently received
 * a notice or an unacknowledged page for another incident. The open incidents of `digest`, if it is
 * not 0, do not count as other incidents. If the reply's `text` has a command, neither do
 * incidents whose last page the user has answered or received over 15 minutes ago. */
bool is_reply_ambiguous(const struct global *g, const struct incident *meant, uint64_t digest,
                        struct str text, const struct recipients *c, struct arena *a);
/* Returns whether the reply "1" would be rejected right after the page is texted through Twilio. */
bool page_needs_reply_id(const struct global *g, const struct page *p);

/* Looks for a digest with this reply code that was texted to the phone. Returns 0 if there is none,
 * 1 if it has set *ret_id and the name under which to acknowledge, and 2 if there are several. */
size_t find_digest_by_code(const struct global *g, const struct recipients *c, unsigned code,
                           uint64_t *ret_id, struct str *ret_user, struct arena *a);

void add_candidate(struct candidates *c, struct incident *i, struct arena *a);
/* Fills in *ret for a reply with this ID prefix, which may be empty. Free it with choice_clear. */
void find_candidates(struct global *g, const struct recipients *c, struct str id,
                     struct choice *ret, struct arena *a);
/* Returns the ID of the digest that is the only outstanding message, or 0 if there is none. */
uint64_t choice_only_digest(const struct choice *choice);
void choice_clear(struct choice *choice);
