/* The warning periods before a certificate, a CA certificate or a revocation list expires. */
#pragma once

#include "common/base/str.h"

#define EXPIRY_BANDS_N 4
#define EXPIRY_CA_ADVICE \
    "Certificate renewals fail in the CA's last 90 days, so replace the CA before then."

struct expiry_band {
    struct str within, severity; /* The labels of the alarm. */
    int64_t ms;
    bool ca_only;
};

extern const struct expiry_band expiry_bands[EXPIRY_BANDS_N];

/* Returns the shortest period that has begun `left_ms` before the expiry, or NULL. */
const struct expiry_band *expiry_band_of(int64_t left_ms, bool is_ca);
