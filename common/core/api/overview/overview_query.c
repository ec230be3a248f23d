/* Parses overview queries, which consist of the filters of Alertmanager's listings and limits on
 * how much to show. */
#include "common/core/api/overview/overview_internal.h"

#include <errno.h>

#define GROUPS_DEFAULT 50

static int read_number(const struct http_params *p, const char *name, uint64_t fallback,
                       struct arena *a, uint64_t *ret, struct str *ret_error)
{
    struct str text = http_param_get(p, name);

    *ret = fallback;
    if (text.n == 0 || (str_to_u64(text, ret) && *ret <= OVERVIEW_GROUPS_MAX))
        return 0;
    *ret_error = arena_fmt(a, "parameter \"%s\" must be an integer between 0 and %d", name,
                           OVERVIEW_GROUPS_MAX);
    return -EINVAL;
}

static int read_names(struct str text, struct overview_query *q, struct str *ret_error)
{
    struct str *v = ARENA_ARRAY(q->filter.arena, struct str, OVERVIEW_BY_MAX);
    struct str rest = text, name;

    q->by = v;
    while (rest.n > 0 && str_split(&rest, ',', &name)) {
        name = str_trim(name);
        if (name.n == 0)
            continue;
        if (q->by_n == OVERVIEW_BY_MAX) {
            *ret_error = arena_fmt(q->filter.arena, "too many labels to group by (maximum %d)",
                                   OVERVIEW_BY_MAX);
            return -EINVAL;
        }
        v[q->by_n++] = name;
    }
    return 0;
}

static int read_words(struct str text, struct overview_query *q, struct str *ret_error)
{
    struct str rest = text, word;

    while (rest.n > 0 && str_split(&rest, ' ', &word)) {
        if (word.n == 0)
            continue;
        if (q->words_n == OVERVIEW_WORDS_MAX || text.n > OVERVIEW_SEARCH_BYTES_MAX) {
            *ret_error =
                arena_fmt(q->filter.arena, "the search is too long (maximum %d words and %d bytes)",
                          OVERVIEW_WORDS_MAX, OVERVIEW_SEARCH_BYTES_MAX);
            return -EINVAL;
        }
        q->words[q->words_n++] = word;
    }
    return 0;
}

int overview_query_parse(struct overview_query *q, struct str query, bool completes,
                         enum matcher_mode mode, struct str *ret_error)
{
    struct http_params p;
    struct str fp;
    int r;

    if ((r = api_filter_parse(&q->filter, query, mode, ret_error)) < 0)
        return r;
    p = http_query_parse(query, q->filter.arena);
    fp = http_param_get(&p, "fingerprint");
    q->one = fp.n > 0;
    if (q->one && !str_to_hex_u64(fp, &q->fp)) {
        *ret_error = STR("parameter \"fingerprint\" must be 16 hexadecimal digits");
        return -EINVAL;
    }
    q->local = http_param_bool(&p, "local", false);
    q->forwarded = http_param_bool(&p, "forwarded", true);
    q->team = http_param_get(&p, "team");
    q->hosts_of = http_param_get(&p, "hosts_of");
    q->newest_first = http_param_bool(&p, "newest_first", false);
    q->is_completion = completes;
    q->name = http_param_get(&p, "name");
    q->like = http_param_get(&p, "like");
    if ((r = read_words(http_param_get(&p, "q"), q, ret_error)) < 0 ||
        (r = read_names(http_param_get(&p, "by"), q, ret_error)) < 0 ||
        (r = read_number(&p, "groups", GROUPS_DEFAULT, q->filter.arena, &q->groups, ret_error)) < 0)
        return r;
    q->spread = http_param_get(&p, "alerts").n == 0;
    return read_number(&p, "alerts", OVERVIEW_SPREAD_MOST, q->filter.arena, &q->alerts, ret_error);
}
