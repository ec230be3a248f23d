#include "common/cli/lib/matcher_args.h"

#include "common/base/arrays.h"
#include "common/base/text/time_text.h"
#include "common/cli/lib/time_args.h"
#include "common/core/model/matcher_suggest.h"
#include "common/io/sys/clock_and_entropy.h"

#define NS_PER_MS INT64_C(1000000)

struct texts { /* A vector of strings in the arena. */
    const char **v;
    size_t n, cap;
};

const char *args_shorthand(const char *first, enum matcher_mode mode, struct arena *a)
{
    struct matcher m;
    struct buf quoted = BUF_EMPTY;

    if (matcher_parse(str_from(first), mode, a, &m, NULL) == 0) {
        matcher_clear(&m);
        return first;
    }
    m = (struct matcher){.op = MATCH_EQ, .name = STR("alertname"), .value = str_from(first)};
    matcher_add_text(&quoted, &m);
    return buf_take(&quoted, a).p;
}

/* Parses a list of matchers as pasted from Prometheus, a log or a chat. Accepts {a="b",c="d"}, the
 * same list without braces, and Name{a="b"}, each optionally in backticks. Returns false and adds
 * nothing if the text is not such a list. */
static bool parse_list(struct str text, enum matcher_mode mode, struct arena *a,
                       struct matchers *ret)
{
    struct str name, list;

    text = str_trim(text);
    if (text.n > 2 && text.p[0] == '`' && text.p[text.n - 1] == '`')
        text = str_trim(str_sub(text, 1, text.n - 1));
    name = str_sub(text, 0, str_find_char(text, '{'));
    list = str_sub(text, name.n, text.n);
    if (list.n == 0 && str_find_char(text, '=') < text.n)
        return matchers_parse(arena_fmt(a, "{" STR_FMT "}", STR_ARG(text)), mode, a, ret, NULL) ==
                   0 &&
               ret->n > 0;
    if (!str_ends(list, STR("}")) || !label_name_valid_classic(name.n > 0 ? name : STR("a")) ||
        matchers_parse(list, mode, a, ret, NULL) < 0)
        return false;
    if (name.n > 0 && !str_eq_c(name, "ALERTS")) {
        struct matcher m;

        if (matcher_make(MATCH_EQ, STR("alertname"), name, a, &m, NULL) == 0)
            matchers_add(ret, m, a);
    }
    return ret->n > 0;
}

static void add_split_matchers(struct texts *t, const char *arg, enum matcher_mode mode,
                               struct arena *a)
{
    struct matchers m = {0};
    struct matcher one;
    struct buf b CLEARED = BUF_EMPTY;

    if (matcher_parse(str_from(arg), mode, a, &one, NULL) == 0) {
        matcher_clear(&one);
        *ARENA_PUSH(a, t) = arg;
        return;
    }
    if (!parse_list(str_from(arg), mode, a, &m)) {
        matchers_clear(&m);
        *ARENA_PUSH(a, t) = arg;
        return;
    }
    for (size_t i = 0; i < m.n; i++) {
        buf_reset(&b);
        matcher_add_text(&b, &m.v[i]);
        *ARENA_PUSH(a, t) = arena_str(a, buf_str(&b)).p;
    }
    matchers_clear(&m);
}

const char **args_split_matchers(const char *const *args, size_t *n, enum matcher_mode mode,
                                 struct arena *a)
{
    struct texts t = {0};

    for (size_t i = 0; i < *n; i++)
        add_split_matchers(&t, args[i], mode, a);
    *n = t.n;
    *ARENA_PUSH(a, &t) = NULL;
    return t.v;
}

const char *const *args_expand_matchers(const char *const *args, size_t *n, enum matcher_mode mode,
                                        struct arena *a)
{
    const char **ret = args_split_matchers(args, n, mode, a);

    if (*n > 0)
        ret[0] = args_shorthand(ret[0], mode, a);
    return ret;
}

/* Parses one matcher. On failure, adds a suggested correction to the error if there is one. */
static int parse_one(const char *text, enum matcher_mode mode, struct arena *a, struct matcher *ret,
                     struct err *err)
{
    struct buf suggestion CLEARED = BUF_EMPTY;
    struct err why;

    if (matcher_parse(str_from(text), mode, a, ret, &why) == 0)
        return 0;
    if (matchers_add_suggestion(&suggestion, str_from(text)))
        err_set(err, -EINVAL, "%s; did you mean '%s'?", why.text, suggestion.p);
    else
        err_set(err, -EINVAL, "%s", why.text);
    return -EINVAL;
}

int args_matchers(const char *const *args, size_t n, enum matcher_mode mode, struct arena *a,
                  struct matchers *ret, struct err *err)
{
    const char *const *expanded = args_expand_matchers(args, &n, mode, a);

    for (size_t i = 0; i < n; i++) {
        struct matcher m;

        if (parse_one(expanded[i], mode, a, &m, err) < 0)
            return -EINVAL;
        matchers_add(ret, m, a);
    }
    return 0;
}

int args_labels(const char *const *args, size_t n, const char *what, enum matcher_mode mode,
                struct arena *a, struct labels *ret, struct err *err)
{
    struct label *v = ARENA_ARRAY(a, struct label, n);

    for (size_t i = 0; i < n; i++) {
        struct matcher m;
        enum matcher_op op;

        if (parse_one(args[i], mode, a, &m, err) < 0)
            return -EINVAL;
        op = m.op;
        v[i] = (struct label){.name = m.name, .value = m.value};
        matcher_clear(&m);
        if (op != MATCH_EQ)
            return err_set(err, -EINVAL, "%s must be specified as key=value pairs", what);
    }
    *ret = (struct labels){.v = v, .n = labels_sort_all(v, n)};
    return 0;
}

static int args_duration(const char *text, int64_t *ret_ms, struct err *err)
{
    if (duration_parse(str_from(text), ret_ms, err) < 0)
        return err_set(err, -EINVAL,
                       "invalid duration \"%s\": expected a value such as 30m, 2h or 1d", text);
    if (*ret_ms <= 0)
        return err_set(err, -EINVAL, "silence duration must be greater than 0");
    return 0;
}

int args_span(const struct args_span *s, struct go_time from, struct go_time *ret_start,
              struct go_time *ret_end, struct err *err)
{
    struct go_time start = from, end = *ret_end;
    int64_t ms;
    struct time_context c = {.flag = "start", .zone = s->zone, .now_wall_ms = clock_wall_ms()};
    int rc = s->start != NULL ? time_arg(&c, str_from(s->start), &start, err) : 0;

    if (rc == 0 && s->end != NULL) {
        c.flag = "end";
        c.after_wall_ms = max_i64(start.sec * MS_PER_S, c.now_wall_ms);
        rc = time_arg(&c, str_from(s->end), &end, err);
    } else if (rc == 0 && s->duration != NULL) {
        rc = args_duration(s->duration, &ms, err);
        if (rc == 0 && ms > INT64_MAX / NS_PER_MS)
            rc = err_set(err, -EINVAL, "duration out of range");
        if (rc == 0) {
            end = go_time_add(start, ms * NS_PER_MS);
            end.offset_s = 0; /* As in amtool, an end computed from a duration is in UTC. */
            end.zone = STR("UTC");
        }
    }
    if (rc == 0 && go_time_cmp(start, end) > 0)
        rc = err_set(err, -EINVAL, "silence cannot start after it ends");
    if (rc < 0)
        return rc;
    *ret_start = start;
    *ret_end = end;
    return 0;
}

struct str args_time_text(struct arena *a, struct go_time t)
{
    struct buf b = BUF_EMPTY;

    go_time_format(&b, STR("2006-01-02T15:04:05.000Z07:00"), t);
    return buf_take(&b, a);
}
