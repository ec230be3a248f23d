/* Reports whether the notifier can reach any receiver. */
#include "common/core/notify/notifier_internal.h"

bool notifier_all_receivers_down(const struct notifier *n)
{
    return slots_all_down(&n->attempts.slots);
}
