/* The warning periods before a certificate, a CA certificate or a revocation list expires. */
#pragma once

#include "common/base/str.h"

#define EXPIRY_BANDS_N 6
#define EXPIRY_CA_ADVICE \
    "Certificate renewals fail in the CA's last 90 days, so replace the CA before then."

struct engine_health;

enum expiry_kind {
    EXPIRY_FEDERATION, /* A node's certificate, or the revocation list. */
    EXPIRY_CA,
    EXPIRY_WEB
};

struct expiry_band {
    struct str within, severity; /* The labels of the alarm. */
    int64_t ms;
    unsigned kinds; /* A bit for each expiry_kind that has this period. */
};

extern const struct expiry_band expiry_bands[EXPIRY_BANDS_N];

/* Returns the shortest period that has begun `left_ms` before the expiry, or NULL. */
const struct expiry_band *expiry_band_of(int64_t left_ms, enum expiry_kind kind);
/* Returns the expiry that the web certificate's alarm uses. It is TIME_NEVER if the node also uses
 * that certificate for the federation, which has its own alarm. */
int64_t expiry_of_web_certificate(const struct engine_health *h);
/* Returns the expiry that a node reports for its web certificate. A certificate with a short
 * lifetime is always in a warning period, so its expiry is TIME_NEVER until the last quarter of
 * that lifetime. Automatic renewals usually happen when a third is left. */
int64_t expiry_to_report(int64_t starts_wall_ms, int64_t ends_wall_ms, int64_t wall_ms);
/* Returns the kind for the `what` label of an alarm. */
enum expiry_kind expiry_kind_of(struct str what);
