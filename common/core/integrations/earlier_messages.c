#include "common/core/integrations/earlier_messages.h"

#include "common/core/integrations/pinned_destination.h"

#define TERMINATOR ','

struct str earlier_messages_take(struct str *list)
{
    struct str handle = str_sub(*list, 0, str_find_char(*list, TERMINATOR));

    *list = str_sub(*list, handle.n + 1, list->n);
    return handle;
}

unsigned earlier_messages_count(struct str list)
{
    unsigned n = 0;

    for (; list.n > 0; n++)
        (void)earlier_messages_take(&list);
    return n;
}

struct str earlier_messages_add(struct arena *a, struct str list, struct str handle)
{
    if (handle.n == 0)
        return arena_str(a, list);
    list = arena_fmt(a, STR_FMT STR_FMT "%c", STR_ARG(list), STR_ARG(handle), TERMINATOR);
    while (list.n >= PAGE_ADDRESS_MAX || earlier_messages_count(list) > EARLIER_MESSAGES_MAX)
        (void)earlier_messages_take(&list);
    return list;
}
