#include "edge/core/standby/page_log.h"

#include "common/base/vec.h"
#include "common/core/integrations/message.h"
#include "edge/core/standby/standby_internal.h"

static void add(struct standby_incident *i, const struct standby_paged *p)
{
    /* Drop an entry from the middle, to keep the earliest and the latest pages. */
    if (i->paged.n >= STANDBY_PAGE_LOG_MAX)
        VEC_REMOVE(&i->paged, STANDBY_PAGE_LOG_MAX / 2);
    *VEC_PUSH(&i->paged) = *p;
}

void standby_page_log_add(struct standby *s, struct standby_incident *i, struct str to,
                          bool rejected, struct now now)
{
    struct standby_paged p = {.at_wall_ms = now.wall_ms, .step = i->r.steps, .refused = rejected};

    (void)snprintf(p.id, sizeof(p.id), "%016lx", rand_u64(&s->rand));
    (void)snprintf(p.to, sizeof(p.to), STR_FMT, STR_ARG(to));
    (void)snprintf(p.as, sizeof(p.as), "%s", standby_display_id(i));
    add(i, &p);
}

void standby_page_log_add_accepted(struct standby *s, struct standby_incident *i, struct str to,
                                   const struct attempt *page, struct now now)
{
    struct standby_paged *p;

    standby_page_log_add(s, i, to, false, now);
    if (!page->to->integration->keeps_pages || page->call->left_open)
        return;
    p = &i->paged.v[i->paged.n - 1];
    (void)snprintf(p->id, sizeof(p->id), STR_FMT,
                   STR_ARG(str_sub(message_key(page->call), 0, sizeof(p->id) - 1)));
}

void standby_page_log_write(struct json_writer *w, const struct standby_incident *i)
{
    if (i->paged.n == 0)
        return;
    json_key_array(w, "pages");
    VEC_EACH (&i->paged, const struct standby_paged, p)
        standby_paged_write(w, p);
    json_close_array(w);
}

void standby_page_log_restore(struct standby_incident *i, struct json_object *record)
{
    struct json_object *list = NULL;

    if (json_get_array(record, "pages", &list, NULL) < 0)
        return;
    JSON_EACH (list, it) {
        struct standby_paged p;

        if (standby_paged_read(it.o, &p))
            add(i, &p);
    }
}
