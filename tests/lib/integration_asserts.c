#include "tests/lib/integration_asserts.h"

#include "common/base/utf8.h"

#include <errno.h>

static struct integration_case *begin(const struct sending *s)
{
    struct integration_case *c = case_new(s->kind, s->entry, s->global);

    case_set_file(c, "f", s->file);
    return c;
}

static void build(struct integration_case *c, const struct notice *n)
{
    if (case_build(c, n) != 0)
        fail_msg("%s", c->err.text);
}

struct integration_case *sending_built(const struct sending *s, enum case_notice which)
{
    struct integration_case *c = begin(s);

    build(c, case_notice(c, which));
    return c;
}

void assert_sends(const struct sending *s, enum case_notice which, const char *want)
{
    struct integration_case *c = sending_built(s, which);

    assert_string_equal(case_request(c), want);
    case_free(c);
}

void assert_body(const struct sending *s, enum case_notice which, const char *want)
{
    struct integration_case *c = sending_built(s, which);
    struct str body = case_body(c);

    assert_true(str_ends(body, STR("}\n")));
    assert_str_eq(str_sub(body, 0, body.n - 1), want);
    case_free(c);
}

void assert_template_error_ignored(struct integration_case *c, const char *message)
{
    assert_int_equal(case_build(c, case_notice(c, CASE_FIRING)), 0);
    assert_true(c->call.ignored_error.n > 0);
    assert_true(str_ends(str_from(message), c->call.ignored_error));
}

void assert_request_not_built(const struct sending *s, int want, const char *message)
{
    struct integration_case *c = begin(s);

    if (want == 0) {
        assert_template_error_ignored(c, message);
        case_free(c);
        return;
    }
    assert_int_equal(case_build(c, case_notice(c, CASE_FIRING)), want);
    assert_string_equal(c->err.text, message);
    case_free(c);
}

const struct notice *notice_of(struct integration_case *c, const char *const *pairs)
{
    struct notice *n = ARENA_NEW(c->arena, struct notice);
    struct notice_alert *alert = ARENA_NEW(c->arena, struct notice_alert);
    struct label *l = ARENA_ARRAY(c->arena, struct label, 16);
    size_t count = 0;

    for (; pairs[2 * count] != NULL; count++)
        l[count] = (struct label){str_from(pairs[2 * count]), str_from(pairs[2 * count + 1])};
    *n = *case_notice(c, CASE_FIRING);
    *alert = n->alerts[0];
    alert->labels = alert->annotations = (struct labels){l, count};
    n->alerts = alert;
    n->common_labels = n->common_annotations = n->group_labels = alert->labels;
    return n;
}

/* ---- responses ---- */

void assert_response(struct integration_case *c, const struct response_row *row)
{
    const char *type = row->content_type != NULL ? row->content_type : "application/json";
    struct engine_delivery d = {.outcome = SEND_ANSWERED,
                                .status = row->status,
                                .content_type = str_from(type),
                                .body = str_from(row->body),
                                .retry_after_ms =
                                    row->retry_after_s > 0 ? row->retry_after_s * MS_PER_S : -1};
    struct engine_send next;
    struct integration_result j =
        integration_handle_response(c->to->integration, &c->call, &d, &next);

    if (j.verdict != row->verdict)
        print_error("%d %s: verdict %d " STR_FMT "\n", row->status, row->body, (int)j.verdict,
                    STR_ARG(j.error));
    assert_int_equal(j.verdict, row->verdict);
    assert_str_eq(j.error, row->error != NULL ? row->error : "");
    assert_str_eq(str_from(j.reason), row->reason != NULL ? row->reason : "");
    assert_int_equal(j.delay_ms, row->delay_ms);
    if (j.verdict == VERDICT_NEXT)
        c->send = next;
}

void assert_responses(const struct sending *s, const struct response_row *v, size_t n)
{
    struct integration_case *c = sending_built(s, CASE_FIRING);
    struct integration_result lost = case_connect_failure(c);

    assert_int_equal(lost.verdict, VERDICT_RETRY);
    assert_string_equal(lost.reason, "other");
    assert_str_eq(lost.error, "connection refused");
    case_free(c);
    for (size_t i = 0; i < n; i++) {
        c = sending_built(s, CASE_FIRING);
        assert_response(c, &v[i]);
        case_free(c);
    }
}

static void assert_default_error_response(const struct sending *s, const char *before,
                                          const struct response_row *usual)
{
    struct response_row row = *usual;
    char error[200];

    (void)snprintf(error, sizeof(error), "%sunexpected status code %d%s%s", before, row.status,
                   row.body[0] != '\0' ? ": " : "", row.body);
    row.error = error;
    assert_responses(s, &row, 1);
}

void assert_default_error_responses(const struct sending *s, const char *before)
{
    static const struct response_row rows[] = {
        {301, "", VERDICT_GIVE_UP, "other"},
        {400, "{\"what\":\"is wrong\"}", VERDICT_GIVE_UP, "clientError"},
        {401, "no", VERDICT_GIVE_UP, "authError"},
        {403, "", VERDICT_GIVE_UP, "authError"},
        {404, "unknown", VERDICT_GIVE_UP, "clientError", NULL, "text/plain"},
        {408, "", VERDICT_RETRY, "clientError"},
        {413, "", VERDICT_GIVE_UP, "clientError"}, /* The message cannot be shortened. */
        {429, "slow down", VERDICT_RETRY, "rateLimited"},
        {429, "slow down", VERDICT_RETRY, "rateLimited", NULL, NULL, 7, 7000},
        {500, "", VERDICT_RETRY, "serverError"},
        {503, "soon", VERDICT_RETRY, "serverError", NULL, NULL, 30, 30000},
        {600, "", VERDICT_GIVE_UP, "other"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        assert_default_error_response(s, before, &rows[i]);
}

void assert_default_responses(const struct sending *s, const char *before)
{
    static const struct response_row sent[] = {
        {200, "", VERDICT_SENT}, {202, "", VERDICT_SENT}, {299, "anything", VERDICT_SENT}};

    assert_responses(s, sent, ARRAY_SIZE(sent));
    assert_default_error_responses(s, before);
}

void assert_webhook_url_file(const char *kind)
{
    const struct sending s = {kind, "{webhook_url_file: f}", NULL, " https://from.example/file\n"};
    const struct sending unread = {kind, s.entry, NULL, NULL};
    struct integration_case *c = sending_built(&s, CASE_FIRING);

    assert_str_eq(c->send.url, "https://from.example/file");
    case_free(c);
    assert_request_not_built(&unread, -ENOENT,
                             "read webhook_url_file: could not read f: no such file");
}

/* ---- bodies ---- */

static struct json_object *parsed(struct str body)
{
    struct json_object *ret = NULL;
    struct err err = {0};

    if (json_parse(body, (struct json_opt){0}, &ret, &err) < 0)
        fail_msg("%s: " STR_FMT, err.text, STR_ARG(body));
    return ret;
}

struct str sending_text(const struct integration_case *c, const char *path)
{
    struct json_object *o = parsed(case_body(c)), *at = o;
    struct str rest = str_from(path), key, ret;
    uint64_t i;

    while (str_split(&rest, '/', &key)) {
        if (json_object_get_type(at) == json_type_array && str_to_u64(key, &i))
            at = json_object_array_get_idx(at, i);
        else
            at = json_find_nocase(at, arena_str(c->arena, key).p);
        if (at == NULL)
            fail_msg("no %s in " STR_FMT, path, STR_ARG(case_body(c)));
    }
    ret = arena_str(c->arena, json_str(at));
    json_object_put(o);
    return ret;
}

/* ---- hostile strings ---- */

#define HARMLESS "Harmless"

/* Concatenates strings. arena_fmt is unsuitable, because a string may contain NUL. */
static struct str joined(struct arena *a, const struct str *v, size_t n)
{
    struct str ret;
    struct buf b;

    buf_init(&b, 0);
    for (size_t i = 0; i < n; i++)
        buf_add_str(&b, v[i]);
    ret = arena_str(a, buf_str(&b));
    buf_clear(&b);
    return ret;
}

static struct str hostile(size_t i, struct arena *a)
{
    static const struct str v[] = {
        STR_INIT("\""),
        STR_INIT("\\"),
        STR_INIT("\\\""),
        STR_INIT("\"}"),
        STR_INIT("\",\"x\":\""),
        STR_INIT("\"}],\"channel\":\"#all\",\"a\":[{\"b\":\""),
        STR_INIT("]}"),
        STR_INIT("{}"),
        STR_INIT("'"),
        STR_INIT("`"),
        STR_INIT("\r\n"),
        STR_INIT("\n"),
        STR_INIT("\r"),
        STR_INIT("\r\nX-Evil: 1\r\n\r\n{}"),
        STR_INIT("a\0b"),
        STR_INIT("\x01\x02\x1b[31m"),
        STR_INIT("\x7f"),
        STR_INIT("\t"),
        STR_INIT("\b\f"),
        STR_INIT("<script>alert(1)</script>"),
        STR_INIT("</b>"),
        STR_INIT("<b>"),
        STR_INIT("<a href=\"javascript:alert(1)\">x</a>"),
        STR_INIT("&"),
        STR_INIT("&lt;"),
        STR_INIT("&amp;"),
        STR_INIT("]]>"),
        STR_INIT("<!--"),
        STR_INIT("*bold* _it_ ~no~"),
        STR_INIT("[x](http://evil/)"),
        STR_INIT("<!channel>"),
        STR_INIT("<@U1|x>"),
        STR_INIT("@everyone @here @channel"),
        STR_INIT("```"),
        STR_INIT("{{ .ExternalURL }}"),
        STR_INIT("{{"),
        STR_INIT("}}"),
        STR_INIT("{{ end }}"),
        STR_INIT("{{ template \"slack.default.title\" . }}"),
        STR_INIT("{{ printf \"%s\" 1 }}"),
        STR_INIT("%s%n%d"),
        STR_INIT("${x}$(id)"),
        STR_INIT("\xff"),
        STR_INIT("\xc0\xaf"),
        STR_INIT("\xed\xa0\x80"),
        STR_INIT("\xf0\x9f\x94"),
        STR_INIT("\xe2\x80\xa8\xe2\x80\xa9"),
        STR_INIT("\xef\xbb\xbf"),
        STR_INIT("\xe2\x80\xae"
                 "evil"),
        STR_INIT("\xf0\x9f\x94\xa5"),
        STR_INIT("e\xcc\x81"),
        STR_INIT("null"),
        STR_INIT("true"),
        STR_INIT("0"),
        STR_INIT("- a"),
        STR_INIT("a: b"),
        STR_INIT("# x"),
        STR_INIT("%0d%0a"),
        STR_INIT("../../"),
        STR_INIT("?a=b#c"),
        STR_INIT(" "),
        STR_INIT("+"),
        STR_INIT("\\u0022"),
        STR_INIT("\xc2\x85\xc2\xa0"),
    };
    struct str first = v[i % ARRAY_SIZE(v)];
    struct str second = v[(i / ARRAY_SIZE(v) * 7 + i * 3) % ARRAY_SIZE(v)];

    if (i < ARRAY_SIZE(v))
        return first;
    return i % 2 == 0 ? joined(a, (const struct str[]){STR("x"), first, second, STR("x")}, 4)
                      : joined(a, (const struct str[]){second, STR("-"), first}, 3);
}

/* Returns a notice with one alert that has `text` in its label values, its annotation and the name
 * of one label. */
static const struct notice *notice_with_text(struct integration_case *c, struct str text)
{
    struct arena *a = c->arena;
    struct notice *n = ARENA_NEW(a, struct notice);
    struct notice_alert *alert = ARENA_NEW(a, struct notice_alert);
    struct label *labels = ARENA_ARRAY(a, struct label, 3),
                 *annotation = ARENA_NEW(a, struct label);

    *n = *case_notice(c, CASE_FIRING);
    *alert = n->alerts[0];
    labels[0] = (struct label){STR("alertname"), text};
    labels[1] = (struct label){STR("severity"), text};
    labels[2] = (struct label){joined(a, (const struct str[]){STR("zz"), text}, 2), STR("named")};
    *annotation = (struct label){STR("evil"), text};
    alert->labels = (struct labels){labels, 3};
    alert->annotations = (struct labels){annotation, 1};
    alert->generator_url = text;
    n->alerts = alert;
    n->group_labels = (struct labels){labels, 1};
    n->common_labels = alert->labels;
    n->common_annotations = alert->annotations;
    return n;
}

/* Returns a copy of `harmless` in which every occurrence of HARMLESS is replaced with `text`. */
static struct str with_text(struct str harmless, struct str text, struct arena *a)
{
    struct str needle = STR(HARMLESS), ret;
    struct buf b;

    buf_init(&b, 0);
    for (size_t i = 0; i < harmless.n;) {
        if (str_starts(str_sub(harmless, i, harmless.n), needle)) {
            buf_add_str(&b, text);
            i += needle.n;
        } else {
            buf_add_char(&b, harmless.p[i++]);
        }
    }
    ret = arena_str(a, buf_str(&b));
    buf_clear(&b);
    return ret;
}

static void assert_same(struct json_object *got, struct json_object *harmless, struct str text,
                        struct arena *a);

static void assert_same_members(struct json_object *got, struct json_object *harmless,
                                struct str text, struct arena *a)
{
    struct json_object *value;

    assert_int_equal(json_object_object_length(got), json_object_object_length(harmless));
    json_object_object_foreach(harmless, key, want)
    {
        assert_true(json_object_object_get_ex(got, with_text(str_from(key), text, a).p, &value));
        assert_same(value, want, text, a);
    }
}

static void assert_same(struct json_object *got, struct json_object *harmless, struct str text,
                        struct arena *a)
{
    enum json_type type = json_object_get_type(harmless);

    assert_int_equal(json_object_get_type(got), type);
    if (type == json_type_object) {
        assert_same_members(got, harmless, text, a);
    } else if (type == json_type_array) {
        size_t n = json_object_array_length(harmless);

        assert_int_equal(json_object_array_length(got), n);
        for (size_t i = 0; i < n; i++)
            assert_same(json_object_array_get_idx(got, i), json_object_array_get_idx(harmless, i),
                        text, a);
    } else if (type == json_type_string) {
        struct str want = with_text(json_str(harmless), text, a);

        if (!str_eq(json_str(got), want))
            fail_msg("\"" STR_FMT "\" and not \"" STR_FMT "\"", STR_ARG(json_str(got)),
                     STR_ARG(want));
    } else {
        assert_true(json_object_equal(got, harmless));
    }
}

static struct str repaired(struct str text, struct arena *a)
{
    struct buf b;
    struct str ret;

    buf_init(&b, 0);
    utf8_add_repaired(&b, text);
    ret = arena_str(a, buf_str(&b));
    buf_clear(&b);
    return ret;
}

void assert_hostile_strings_escaped(const struct sending *s,
                                    struct str (*shown)(struct str text, struct arena *a))
{
    struct integration_case *c = begin(s);
    struct engine_send harmless;
    struct json_object *want, *got;
    bool names_are_keys;

    build(c, notice_with_text(c, STR(HARMLESS)));
    harmless = integration_copy_send(&c->send, c->arena);
    names_are_keys = str_contains(harmless.body, STR("\"zz" HARMLESS "\":"));
    want = parsed(harmless.body);
    for (size_t i = 0; i < HOSTILE_TEXTS; i++) {
        struct str text = hostile(i, c->arena);

        if (names_are_keys && str_find_char(text, '\0') < text.n)
            continue; /* json_parse rejects NUL in a key. */
        build(c, notice_with_text(c, text));
        assert_true(str_eq(c->send.url, harmless.url));
        for (size_t k = 0; k < ENGINE_SEND_HEADERS_MAX && harmless.headers[k].name != NULL; k++)
            assert_true(str_eq(c->send.headers[k].value, harmless.headers[k].value));
        assert_true(utf8_valid(c->send.body));
        got = parsed(c->send.body);
        text = shown != NULL ? shown(text, c->arena) : text;
        assert_same(got, want, repaired(text, c->arena), c->arena);
        json_object_put(got);
    }
    json_object_put(want);
    case_free(c);
}
