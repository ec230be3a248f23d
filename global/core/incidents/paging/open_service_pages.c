#include "global/core/incidents/paging/open_service_pages.h"

#include "common/base/aead.h"
#include "common/base/vec.h"
#include "common/core/integrations/earlier_messages.h"
#include "common/core/integrations/pinned_destination.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/config.h"
#include "global/core/incidents/paging/followups.h"
#include "global/core/incidents/paging/pages.h"

#define PURPOSE STR("tocsin page address")
/* The handle follows the address's last terminator (pinned_destination.c) and this character. */
#define HANDLE_SEPARATOR '\x1e'

_Static_assert(STORED_ADDRESS_MAX == 2 * PAGE_ADDRESS_MAX, "an encrypted address must fit");

/* ---- storing the page's address ---- */

static void set_address(const struct global *g, struct sent_page *p, struct str address)
{
    struct buf b CLEARED = BUF_EMPTY;

    if (address.n == 0) {
        facts_service_address(p, address);
        return;
    }
    buf_add_char(&b, ADDRESS_ENCRYPTED);
    if (node_config(g)->secret.n == 0 ||
        !aead_encrypt(&b, node_config(g)->secret, PURPOSE, address)) {
        buf_reset(&b);
        buf_add_char(&b, ADDRESS_PLAIN);
        buf_add_str(&b, address);
    }
    facts_service_address(p, buf_str(&b));
}

static struct str stored_text(const struct global *g, const struct sent_page *p, struct arena *a)
{
    struct buf b CLEARED = BUF_EMPTY;

    if (p->address != NULL && p->address[0] == ADDRESS_PLAIN)
        return arena_str(a, str_from(p->address + 1));
    if (p->address != NULL && p->address[0] == ADDRESS_ENCRYPTED &&
        aead_decrypt(&b, node_config(g)->secret, PURPOSE, str_from(p->address + 1)))
        return arena_str(a, buf_str(&b));
    return STR_EMPTY;
}

static size_t address_length(struct str text)
{
    return str_ends(text, STR("\x1f")) ? text.n : str_find_char(text, HANDLE_SEPARATOR);
}

struct str service_page_address(const struct global *g, const struct sent_page *p, struct arena *a)
{
    struct str text = stored_text(g, p, a);

    return str_sub(text, 0, address_length(text));
}

struct str service_page_handle(const struct global *g, const struct sent_page *p, struct arena *a)
{
    struct str text = stored_text(g, p, a);

    return str_sub(text, address_length(text) + 1, text.n);
}

void service_page_set_handle(const struct global *g, struct sent_page *p, struct str handle,
                             struct arena *a)
{
    struct str address;

    if (handle.n == 0)
        return;
    address = service_page_address(g, p, a);
    set_address(
        g, p,
        arena_fmt(a, STR_FMT "%c" STR_FMT, STR_ARG(address), HANDLE_SEPARATOR, STR_ARG(handle)));
}

/* ---- earlier messages ---- */

static bool updates_all_messages(const struct receiver_integration *to)
{
    return to->limits.update_rate.interval_ms > 0;
}

struct str service_page_earlier_messages(const struct global *g, const struct sent_page *p,
                                         const struct receiver_integration *to, struct arena *a)
{
    /* A message that shows the incident as resolved is final. */
    if (p == NULL || p->last_sent == NOTICE_RESOLVED || !updates_all_messages(to))
        return STR_EMPTY;
    return earlier_messages_add(a, service_page_address(g, p, a), service_page_handle(g, p, a));
}

void service_page_set_earlier_messages(const struct global *g, struct sent_page *p,
                                       const struct receiver_integration *to, struct str list)
{
    if (updates_all_messages(to))
        set_address(g, p, list);
}

unsigned service_page_updates(const struct global *g, const struct sent_page *p,
                              const struct receiver_integration *to, struct arena *a)
{
    if (!updates_all_messages(to))
        return 0;
    return earlier_messages_count(service_page_address(g, p, a)) +
           (service_page_handle(g, p, a).n > 0);
}

/* ---- repeating an open page ---- */

/* Returns a number that increases when the severity rises or the policy restarts. An increase makes
 * the next page to the service a new page, even if the service is only paged in a later step. */
static uint64_t level_of(const struct incident *i)
{
    return (uint64_t)i->facts.shared.at.run + i->facts.shared.severity_paged;
}

static bool is_open(const struct global *g, const struct incident *i, const struct sent_page *p,
                    const struct receiver_integration *to)
{
    int64_t left_s = (int64_t)p->open_until_s - node_now(g).wall_ms / MS_PER_S;

    if (p->last_sent != NOTICE_PAGE)
        return false;
    /* M4: a reassignment, a new run or a higher severity needs a new page. */
    if (p->owner != i->facts.shared.owner.n || p->level < level_of(i))
        return false;
    /* The remaining time can exceed retrigger_after if a clock was set back or the setting was
     * lowered. The page is not reused in that case. */
    return left_s > 0 && left_s <= (to->retrigger_ms + MS_PER_MIN) / MS_PER_S;
}

/* Returns whether the page has no new reason. */
static bool is_plain_repeat(const struct page *page, const struct notice_page *notice)
{
    if (page->reason.reminder > 0)
        return true;
    /* After an answer, is_open compares levels to decide whether the service needs a new page. */
    if (reason_is(&page->reason, REASON_ACK_ENDED))
        return true;
    /* A page for unnamed firings has a number, and a step that a person has requested has `by`. */
    return reason_is(&page->reason, REASON_STEP) && page->reason.number == 0 && notice->by.n == 0;
}

void service_page_continue(const struct global *g, const struct page *page, struct notice_page *ret,
                           struct arena *a)
{
    const struct receiver_integration *to = page->outgoing.attempt.to;
    const struct sent_page *last = NULL;
    struct str entry;

    if (to == NULL || to->retrigger_ms == 0 || !is_plain_repeat(page, ret))
        return;
    entry = arena_fmt(a, "%s[%zu]", to->integration->name, to->index);
    VEC_EACH (&page->incident->facts.paged, struct sent_page *, p) {
        if (strcmp((*p)->target, page->target) == 0 && str_eq_c(entry, (*p)->integration))
            last = *p;
    }
    if (last == NULL || !is_open(g, page->incident, last, to))
        return;
    ret->repeats_open = true;
    ret->key = arena_str(a, str_from(last->key));
    ret->address = service_page_address(g, last, a);
}

static void set_open_period(const struct global *g, struct sent_page *p, int64_t ms, uint64_t level)
{
    facts_service_open(p, ms > 0 ? (uint64_t)((node_now(g).wall_ms + ms) / MS_PER_S) : 0,
                       ms > 0 ? level : 0);
}

void service_page_begin(const struct global *g, const struct page *page, struct sent_page *p)
{
    set_address(g, p, page->outgoing.call.address);
    set_open_period(g, p, attempt_open_ms(&page->outgoing.attempt), level_of(page->incident));
}

void service_page_resume(const struct global *g, const struct incident *i, struct sent_page *p,
                         unsigned runs_ahead)
{
    const struct receiver_integration *to = sent_page_integration(g, p);

    set_open_period(g, p, to != NULL && p->key[0] != '\0' ? to->retrigger_ms : 0,
                    level_of(i) + runs_ahead);
}
