#include "edge/core/standby/page_log.h"

#include "common/base/vec.h"
#include "common/core/integrations/message_helpers.h"
#include "edge/core/standby/standby_internal.h"

/* Removes an entry from the middle, to keep the earliest and the latest pages. The next similar
 * entry counts its pages, so that the reports still have the right total. */
static void make_room(struct standby_incident *i)
{
    const struct standby_sent_page *old = &i->page_log.v[STANDBY_PAGE_LOG_MAX / 2];

    for (size_t n = STANDBY_PAGE_LOG_MAX / 2 + 1; n < i->page_log.n; n++) {
        struct standby_sent_page *next = &i->page_log.v[n];

        if (strcmp(next->receiver, old->receiver) == 0 && next->rejected == old->rejected) {
            next->earlier += old->earlier + 1;
            break;
        }
    }
    VEC_REMOVE(&i->page_log, STANDBY_PAGE_LOG_MAX / 2);
}

static void add(struct standby_incident *i, const struct standby_sent_page *p)
{
    *VEC_PUSH(&i->page_log) = *p;
    if (i->page_log.n > STANDBY_PAGE_LOG_MAX)
        make_room(i);
}

void standby_page_log_add(struct standby *s, struct standby_incident *i, struct str to,
                          uint64_t step, bool rejected, struct now now)
{
    struct standby_sent_page p = {.at_wall_ms = now.wall_ms, .step = step, .rejected = rejected};

    (void)snprintf(p.id, sizeof(p.id), "%016lx", rand_u64(&s->rand));
    str_copy(p.receiver, sizeof(p.receiver), to);
    (void)snprintf(p.shown_id, sizeof(p.shown_id), "%s", standby_display_id(i));
    add(i, &p);
}

void standby_page_log_add_accepted(struct standby *s, struct standby_incident *i, struct str to,
                                   struct str user, uint64_t step, const struct attempt *page,
                                   struct now now)
{
    struct standby_sent_page *p;

    standby_page_log_add(s, i, to, step, false, now);
    p = &i->page_log.v[i->page_log.n - 1];
    if (user.n < sizeof(p->user)) /* A longer name is not the name of a user in global.yml. */
        str_copy(p->user, sizeof(p->user), user);
    if (!page->to->integration->keeps_pages || page->call->continues_open_page)
        return;
    str_copy(p->id, sizeof(p->id), str_sub(message_key(page->call), 0, sizeof(p->id) - 1));
}

void standby_page_log_write(struct json_writer *w, const struct standby_incident *i)
{
    if (i->page_log.n == 0)
        return;
    json_key_array(w, "pages");
    VEC_EACH (&i->page_log, const struct standby_sent_page, p)
        standby_sent_page_write(w, p);
    json_close_array(w);
}

void standby_page_log_restore(struct standby_incident *i, struct json_object *record)
{
    struct json_object *list = NULL;

    if (json_get_array(record, "pages", &list, NULL) < 0)
        return;
    JSON_EACH (list, it) {
        struct standby_sent_page p;

        if (standby_sent_page_read(it.o, &p))
            add(i, &p);
    }
}
