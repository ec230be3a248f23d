#include "common/core/integrations/services/registry.h"

#define IN_ORDER(name, place) &integration_##name,
#define AS_WRITTEN(name, place) [place] = &integration_##name,

static const struct integration *const all[] = {INTEGRATIONS(IN_ORDER)};
static const struct integration *const written[] = {INTEGRATIONS(AS_WRITTEN)};

const struct integration *const *integrations_all(size_t *ret_n)
{
    *ret_n = ARRAY_SIZE(all);
    return all;
}

const struct integration *const *integrations_as_written(size_t *ret_n)
{
    *ret_n = ARRAY_SIZE(written);
    return written;
}
