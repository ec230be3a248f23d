/* Fits rendered strings to the length limits of a service (see service_limits.h). */
#include "common/base/utf8.h"
#include "common/core/integrations/field_sanitizers.h"
#include "common/core/integrations/html_truncate.h"
#include "common/core/integrations/service_limits.h"
#include "common/core/template/truncate.h"

#include <errno.h>

#define WIRE_BYTES_MAX 3 /* Maximum number of bytes sent for one input byte. */
/* Lengths within this many bytes count as equal, because an alert count in the text may have more
 * digits. */
#define LENGTH_TOLERANCE_BYTES 8
/* While label values are truncated, an alert list is limited to this many times their maximum
 * length. */
#define LIST_LENGTH_FACTOR 4

static const struct service_limit *find_limit(const struct service *s, const char *name)
{
    static const struct service_limit none = {.name = ""};

    for (size_t i = 0; i < ARRAY_SIZE(s->texts) && s->texts[i].name != NULL; i++) {
        if (strcmp(s->texts[i].name, name) == 0)
            return &s->texts[i];
    }
    return &none;
}

/* Returns the length of `s` in runes or in UTF-16 code units. */
static size_t count_units(struct str s, enum service_unit unit)
{
    size_t ret = 0;
    uint32_t rune;

    for (size_t at = 0; at < s.n;) {
        at += utf8_decode(str_sub(s, at, s.n), &rune);
        ret += unit == SERVICE_UTF16 && rune > 0xFFFF ? 2 : 1;
    }
    return ret;
}

/* Returns the size of `s` as sent, where each invalid UTF-8 byte becomes the three bytes of
 * U+FFFD. */
static size_t wire_bytes(struct str s)
{
    size_t ret = s.n, valid;

    while ((valid = utf8_valid_run(s)) < s.n) {
        ret += 2;
        s = str_sub(s, valid + 1, s.n);
    }
    return ret;
}

static size_t length_in(struct str s, enum service_unit unit)
{
    switch (unit) {
    case SERVICE_RUNES:
    case SERVICE_UTF16:
        return count_units(s, unit);
    case SERVICE_HTML:
        return html_text_size(s);
    case SERVICE_BYTES:
        break;
    }
    return wire_bytes(s);
}

/* Truncates `s` to at most `max` UTF-16 code units, including the "…" that is appended. */
static struct str cut_utf16(struct str s, size_t max, struct arena *a)
{
    size_t at = 0, n = 0, units = 1; /* Reserve one unit for the "…". */
    uint32_t rune;

    while (at < s.n) {
        at += utf8_decode(str_sub(s, at, s.n), &rune);
        units += rune > 0xFFFF ? 2 : 1;
        if (units > max)
            break;
        n++;
    }
    return truncate_runes(s, n + 1, a, NULL);
}

static struct str cut(struct str s, size_t max, enum service_unit unit, struct arena *a)
{
    switch (unit) {
    case SERVICE_RUNES:
        return truncate_runes(s, max, a, NULL);
    case SERVICE_UTF16:
        return cut_utf16(s, max, a);
    case SERVICE_HTML:
        return html_text_truncate(s, max, a);
    case SERVICE_BYTES:
        break;
    }
    return truncate_bytes(required_utf8(s, a), max, a, NULL);
}

/* Returns the "… and N more alerts" suffix for a field. The suffix is empty if the field does not
 * list alerts, no alerts were omitted, or the template reports the number itself. */
static struct str omitted_alerts_suffix(const struct message *m, const struct service_limit *l,
                                        struct str text)
{
    size_t n = m->call->notice->truncated_alerts;

    if (!l->lists || n == 0 || text.n == 0 || m->call->counted)
        return STR_EMPTY;
    return arena_fmt(m->call->arena, "\n\n… and %zu more alert%s", n, n > 1 ? "s" : "");
}

static struct str trim_end(struct str s)
{
    while (s.n > 0 && (s.p[s.n - 1] == '\n' || s.p[s.n - 1] == ' '))
        s.n--;
    return s;
}

/* Concatenates two strings. It uses memcpy because the strings may contain NUL bytes. */
static struct str concat(struct str a, struct str b, struct arena *arena)
{
    char *p;

    if (b.n == 0)
        return a;
    p = arena_alloc(arena, a.n + b.n + 1);
    memcpy(p, a.p, a.n);
    memcpy(p + a.n, b.p, b.n);
    return (struct str){.p = p, .n = a.n + b.n};
}

static size_t effective_limit(const struct integration_call *c, const struct service_limit *l)
{
    size_t max = l->max > 0 ? l->max : SIZE_MAX;
    size_t brief = l->lists && c->text_max > 0 ? c->text_max * LIST_LENGTH_FACTOR : SIZE_MAX;

    return brief < max ? brief : max;
}

bool service_needs_fewer_alerts(struct integration_call *c, struct str text)
{
    bool listed = !c->list_never_shrinks;

    if (brevity_can_increase(&c->brevity))
        return true;
    if (c->notice->alerts_n == 1 && c->oversized_list_bytes > 0)
        c->list_never_shrinks = text.n + LENGTH_TOLERANCE_BYTES >= c->oversized_list_bytes;
    c->oversized_list_bytes = text.n;
    return listed && (c->notice->alerts_n > 1 || c->list_never_shrinks);
}

struct str service_fit(struct message *m, const char *name, struct str text)
{
    struct integration_call *c = m->call;
    const struct service_limit *l = find_limit(c->service, name);
    struct str end = omitted_alerts_suffix(m, l, text);
    size_t max = effective_limit(c, l), suffix_size = length_in(end, l->unit);

    if (end.n > 0)
        text = trim_end(text);
    if (text.n * WIRE_BYTES_MAX <= max - suffix_size ||
        length_in(text, l->unit) <= max - suffix_size)
        return concat(text, end, c->arena);
    if (l->lists && m->failed == 0 && service_needs_fewer_alerts(c, text)) {
        m->failed = err_set(&m->err, -E2BIG, "%s is too long (maximum length %zu)", name, max);
        return text;
    }
    c->truncated = true;
    return concat(cut(text, max - suffix_size, l->unit, c->arena), end, c->arena);
}

struct str service_text(struct message *m, const char *name, struct str text)
{
    const struct service_limit *l = find_limit(m->call->service, name);

    return service_fit(m, name,
                       l->lists ? message_text(m, text) : message_text_all_alerts(m, text));
}
