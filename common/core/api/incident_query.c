#include "common/core/api/incident_query.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/text/search.h"
#include "common/base/text/time_text.h"
#include "common/base/utf8.h"
#include "common/core/api/http_params.h"

#include <errno.h>

static int check_choices(const struct incident_query *q, struct str order, struct err *err)
{
    if (!STR_IS_ONE_OF(q->state, "", "triggered", "acknowledged", "resolved", "open"))
        return err_set(err, -EINVAL,
                       "\"state\" must be one of triggered, acknowledged, resolved or open");
    if (!STR_IS_ONE_OF(q->urgency, "", "high", "low"))
        return err_set(err, -EINVAL, "\"urgency\" must be high or low");
    if (!STR_IS_ONE_OF(order, "", "newest", "priority"))
        return err_set(err, -EINVAL, "\"order\" must be newest or priority");
    return 0;
}

static int parse_range(const struct http_params *p, struct incident_query *ret, struct err *err)
{
    struct str limit = http_param_get(p, "limit"), offset = http_param_get(p, "offset");
    struct str since = http_param_get(p, "since");

    if (since.n > 0 && time_parse(since, &ret->since_wall_ms, NULL) < 0)
        return err_set(err, -EINVAL, "\"since\" must be a time in RFC 3339 format");
    if (limit.n > 0 &&
        (!str_to_u64(limit, &ret->limit) || ret->limit == 0 || ret->limit > INCIDENT_LIMIT_MAX))
        return err_set(err, -EINVAL, "\"limit\" must be a number from 1 to %d", INCIDENT_LIMIT_MAX);
    if (offset.n > 0 && !str_to_u64(offset, &ret->offset))
        return err_set(err, -EINVAL, "\"offset\" must be a number that is 0 or greater");
    return 0;
}

int incident_query_parse(struct str query, struct arena *a, struct incident_query *ret,
                         struct err *err)
{
    struct http_params p = http_query_parse(query, a);
    struct str order = http_param_get(&p, "order"), search = http_param_get(&p, "q");

    *ret = (struct incident_query){.state = http_param_get(&p, "state"),
                                   .team = http_param_get(&p, "team"),
                                   .site = http_param_get(&p, "site"),
                                   .urgency = http_param_get(&p, "urgency"),
                                   .search = search.n > 0 ? ascii_lower_copy(search, a) : STR_EMPTY,
                                   .folded_under = http_param_get(&p, "folded_under"),
                                   .mine = http_param_bool(&p, "mine", false),
                                   .subteams = http_param_bool(&p, "subteams", false),
                                   .by_priority = order.n > 0 && str_eq_c(order, "priority"),
                                   .hides_suppressed = !http_param_bool(&p, "suppressed", true),
                                   .fold = http_param_bool(&p, "fold", false),
                                   .with_causes = http_param_bool(&p, "with_causes", false),
                                   .permissions = http_param_bool(&p, "permissions", false)};
    if (search.n > INCIDENT_SEARCH_MAX)
        return err_set(err, -EINVAL, "the search text is too long (maximum %d bytes)",
                       INCIDENT_SEARCH_MAX);
    return check_choices(ret, order, err) < 0 ? -EINVAL : parse_range(&p, ret, err);
}

bool incident_query_has_state(const struct incident_query *q, const char *state)
{
    return q->state.n == 0 || str_eq_c(q->state, state) ||
           (str_eq_c(q->state, "open") && strcmp(state, "resolved") != 0);
}

bool incident_query_has_group(const struct incident_query *q, enum incident_group group)
{
    return !q->hides_suppressed || group != GROUP_SUPPRESSED;
}

bool incident_query_finds(const struct incident_query *q, struct buf *text)
{
    struct str rest = q->search, word;

    for (size_t n = 0; n < text->n; n++)
        text->p[n] = ascii_lower(text->p[n]);
    while (str_split(&rest, ' ', &word)) {
        if (word.n > 0 && !str_contains(buf_str(text), word))
            return false;
    }
    return true;
}

bool incident_query_returns(const struct incident_query *q, uint64_t position)
{
    return position >= q->offset && (q->limit == 0 || position - q->offset < q->limit);
}

struct str incident_summary_of(struct labels annotations)
{
    struct str text = labels_get(annotations, STR("summary"));

    if (text.n == 0)
        text = labels_get(annotations, STR("description"));
    return text.n > 0 ? str_sub(text, 0, utf8_truncated_length(text, INCIDENT_SUMMARY_MAX))
                      : STR_EMPTY;
}

void incident_counts_add(struct incident_counts *c, const char *state, enum incident_group group)
{
    if (strcmp(state, "triggered") == 0)
        c->triggered++;
    else if (strcmp(state, "acknowledged") == 0)
        c->acknowledged++;
    else
        c->resolved++;
    c->unacknowledged += group == GROUP_UNACKNOWLEDGED;
    c->suppressed += group == GROUP_SUPPRESSED;
    c->triggered_suppressed += group == GROUP_SUPPRESSED && strcmp(state, "triggered") == 0;
}

void incident_counts_put(struct json_writer *w, const struct incident_counts *c)
{
    json_key(w, "counts");
    JSON_OBJECT(w, KV("open", c->triggered + c->acknowledged), KV("triggered", c->triggered),
                KV("acknowledged", c->acknowledged), KV("resolved", c->resolved),
                KV("unacknowledged", c->unacknowledged), KV("suppressed", c->suppressed),
                KV("triggered_suppressed", c->triggered_suppressed));
}
