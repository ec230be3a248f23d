/* Makes recorded facts read-only outside this directory, whose source files define WRITES_FACTS.
 * All other code adds facts through record.h. */
#pragma once

#ifdef WRITES_FACTS
#define FACT
#else
#define FACT const
#endif

/* The members of a vector (common/base/vec.h) that only this directory can change. */
#define FACT_LIST(type) \
    type *FACT v; \
    FACT size_t n, cap
