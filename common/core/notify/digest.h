/* Builds a digest, which is one notice in place of several pages or several follow-ups to the same
 * recipient. Both tiers use this module. The outbox decides when to send a digest (outbox.h).
 *
 * A digest also looks like the page of a single incident, with the digest's ID, a title that names
 * the first incidents, and one alert for each listed incident. A custom template that knows nothing
 * of digests therefore still produces a useful message. */
#pragma once

#include "common/base/now.h"
#include "common/core/model/notice.h"

#define DIGEST_INTERVAL_MS MS_PER_MIN
#define DIGEST_ID_N 16  /* Length of an ID in hexadecimal digits. */
#define DIGEST_CODE_N 5 /* Length of a reply code in decimal digits. */
/* Number of incidents that a digest lists. The others are only counted. */
#define DIGEST_LISTED_MAX 100
/* Number of digests that are recorded with each incident. The oldest is forgotten first. */
#define DIGESTS_PER_INCIDENT_MAX 32

struct digest_entry {
    struct notice_page *page; /* Allocated in the digest's arena, with all its strings. */
    unsigned rank;            /* Entries with a higher rank are listed first. */
    /* One of the incident's alerts. The digest copies what it needs. */
    struct labels labels, annotations;
};

/* Returns the digest of `n` entries, and reorders them. `recipient` supplies the receiver, the user
 * and the external URL. The caller must set the URL in *ret_page, which is the notice's page. */
const struct notice *digest_notice(struct digest_entry *v, size_t n,
                                   const struct notice_page *opener, const struct notice *recipient,
                                   struct notice_page **ret_page, struct arena *a);

/* Returns the number that a recipient sends in a text message to acknowledge the digest. */
unsigned digest_code(uint64_t id);
struct str digest_id_text(uint64_t id, struct arena *a);
bool digest_id_parse(struct str text, uint64_t *ret);
