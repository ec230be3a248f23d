/* Reports whether the notifier can reach any receiver. */
#include "common/core/notify/notifier_internal.h"

bool notifier_reaches_nobody(const struct notifier *n)
{
    return slots_reach_nobody(&n->attempts.slots);
}
