#include "common/core/monitoring/expiry_bands.h"

const struct expiry_band expiry_bands[EXPIRY_BANDS_N] = {
    /* A CA cannot issue the usual certificates in its last 90 days, so its alarm begins earlier. */
    {STR_INIT("120d"), STR_INIT("warning"), 120 * MS_PER_DAY, true},
    {STR_INIT("30d"), STR_INIT("warning"), 30 * MS_PER_DAY, false},
    {STR_INIT("7d"), STR_INIT("critical"), 7 * MS_PER_DAY, false},
    {STR_INIT("1d"), STR_INIT("critical"), MS_PER_DAY, false},
};

const struct expiry_band *expiry_band_of(int64_t left_ms, bool is_ca)
{
    for (size_t n = EXPIRY_BANDS_N; n-- > 0;) {
        if (left_ms <= expiry_bands[n].ms && (is_ca || !expiry_bands[n].ca_only))
            return &expiry_bands[n];
    }
    return NULL;
}
