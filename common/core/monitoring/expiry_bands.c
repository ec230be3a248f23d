#include "common/core/monitoring/expiry_bands.h"

#include "common/core/engine/engine.h"

#define PRIVATE (BIT(EXPIRY_FEDERATION) | BIT(EXPIRY_CA))

/* A CA cannot issue the usual certificates in its last 90 days, so its alarm begins earlier. The
 * alarm for a web certificate begins later, because a public one can be valid for only 45 days, and
 * is then renewed with 15 days left. */
const struct expiry_band expiry_bands[EXPIRY_BANDS_N] = {
    {STR_INIT("120d"), STR_INIT("warning"), 120 * MS_PER_DAY, BIT(EXPIRY_CA)},
    {STR_INIT("30d"), STR_INIT("warning"), 30 * MS_PER_DAY, PRIVATE},
    {STR_INIT("10d"), STR_INIT("warning"), 10 * MS_PER_DAY, BIT(EXPIRY_WEB)},
    {STR_INIT("7d"), STR_INIT("critical"), 7 * MS_PER_DAY, PRIVATE},
    {STR_INIT("3d"), STR_INIT("critical"), 3 * MS_PER_DAY, BIT(EXPIRY_WEB)},
    {STR_INIT("1d"), STR_INIT("critical"), MS_PER_DAY, PRIVATE | BIT(EXPIRY_WEB)},
};

const struct expiry_band *expiry_band_of(int64_t left_ms, enum expiry_kind kind)
{
    for (size_t n = EXPIRY_BANDS_N; n-- > 0;) {
        if (left_ms <= expiry_bands[n].ms && (expiry_bands[n].kinds & BIT(kind)) != 0)
            return &expiry_bands[n];
    }
    return NULL;
}

int64_t expiry_of_web_certificate(const struct engine_health *h)
{
    int64_t ends_wall_ms = h->web_cert_ends_wall_ms;

    return ends_wall_ms == 0 || ends_wall_ms == h->cert_ends_wall_ms ? TIME_NEVER : ends_wall_ms;
}

int64_t expiry_to_report(int64_t starts_wall_ms, int64_t ends_wall_ms, int64_t wall_ms)
{
    int64_t left_ms = ends_wall_ms - wall_ms;

    if (expiry_band_of(left_ms, EXPIRY_WEB) == NULL)
        return ends_wall_ms;
    return left_ms > (ends_wall_ms - starts_wall_ms) / 4 ? TIME_NEVER : ends_wall_ms;
}

enum expiry_kind expiry_kind_of(struct str what)
{
    if (str_eq_c(what, "ca"))
        return EXPIRY_CA;
    return str_eq_c(what, "web") ? EXPIRY_WEB : EXPIRY_FEDERATION;
}
