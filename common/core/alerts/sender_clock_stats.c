#include "common/core/alerts/sender_clock_stats.h"

#include "common/base/utf8.h"

/* Returns "prometheus-0:9090" for http://user:password@prometheus-0:9090/graph. */
static struct str url_host(struct str url)
{
    struct str host = str_sub(url, str_find_char(url, ':'), url.n);

    if (!str_starts(host, STR("://")))
        return STR_EMPTY;
    host = str_sub(host, 3, host.n);
    for (const char *end = "/?#"; *end != '\0'; end++)
        host = str_sub(host, 0, str_find_char(host, *end));
    for (size_t at; (at = str_find_char(host, '@')) < host.n;)
        host = str_sub(host, at + 1, host.n);
    return host;
}

/* Copies a string to `to`, which must be zeroed. A string that is too long is truncated at a
 * character boundary. */
static void copy_text(char *to, size_t room, struct str text)
{
    size_t n = utf8_valid_run(str_sub(text, 0, text.n < room ? text.n : room - 1));

    if (n > 0)
        memcpy(to, text.p, n);
}

static struct sender *find_or_add(struct senders *s, const struct sender *wanted)
{
    struct sender *slot = &s->v[0];

    for (struct sender *x = s->v; x < s->v + s->n; x++) {
        if (strcmp(x->host, wanted->host) == 0 && strcmp(x->address, wanted->address) == 0)
            return x;
        if (x->seen_mono_ms < slot->seen_mono_ms)
            slot = x;
    }
    if (s->n < SENDERS_MAX)
        slot = &s->v[s->n++];
    *slot = *wanted;
    return slot;
}

struct sender *senders_get(struct senders *s, struct str address, struct str generator_url,
                           struct now now)
{
    struct sender wanted = {0}, *x;

    copy_text(wanted.host, sizeof(wanted.host), url_host(generator_url));
    copy_text(wanted.address, sizeof(wanted.address), address);
    x = find_or_add(s, &wanted);
    x->seen_mono_ms = now.mono_ms;
    return x;
}
