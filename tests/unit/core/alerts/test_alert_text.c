/* Tests storing an alert's labels, annotations and URL as a delta against another alert. However
 * the two alerts differ, the values must round-trip, both as strings and as JSON. */
#include "common/core/alerts/alert_text.h"

#include "common/base/json/json.h"
#include "common/base/rand.h"
#include "common/core/model/labels_json.h"
#include "tests/lib/test.h"

#define STORED 40

static struct str random_text(struct rand *r, struct arena *a)
{
    static const char *const pieces[] = {"disk", " ", " ", "of ", "node-1", "node-17", "is full",
                                         "9",    "%", "é", "\"",  "<",      "\n",      "  "};
    uint64_t n = rand_chance(r, 50) ? 1500 : rand_below(r, 12);
    uint64_t kinds = rand_chance(r, 8000) ? 10 : ARRAY_SIZE(pieces);
    struct buf b = BUF_EMPTY;

    while (n-- > 0)
        buf_add_str(&b, str_from(pieces[rand_below(r, kinds)]));
    return buf_take(&b, a);
}

/* Returns a random variation of s. Like the output of a template, it is usually s itself or s with
 * one part replaced. */
static struct str similar_string(struct rand *r, struct str s, struct arena *a)
{
    size_t from = (size_t)rand_below(r, s.n + 1), to = from + (size_t)rand_below(r, s.n - from + 1);
    struct buf b = BUF_EMPTY;

    if (rand_chance(r, 4000))
        return s;
    if (rand_chance(r, 2000) || str_contains(s, STR("é")))
        return random_text(r, a);
    buf_add_str(&b, str_sub(s, 0, from));
    buf_add_str(&b, random_text(r, a));
    buf_add_str(&b, str_sub(s, to, s.n));
    return buf_take(&b, a);
}

static struct labels similar_labels(struct rand *r, struct labels l, size_t min_n, struct arena *a)
{
    static const char *const names[] = {"a", "alertname", "b\"", "c"};
    size_t n = l.n >= min_n && rand_chance(r, 9000) ? l.n : min_n + rand_below(r, 5 - min_n);
    struct label *v = ARENA_ARRAY(a, struct label, n);

    for (size_t i = 0; i < n; i++)
        v[i] = (struct label){str_from(names[i]),
                              similar_string(r, i < l.n ? l.v[i].value : STR_EMPTY, a)};
    return (struct labels){.v = v, .n = n};
}

static struct alert_strings similar_alert(struct rand *r, const struct alert_strings *w,
                                          struct arena *a)
{
    return (struct alert_strings){.labels = similar_labels(r, w->labels, 1, a),
                                  .annotations = similar_labels(r, w->annotations, 0, a),
                                  .generator_url = similar_string(r, w->generator_url, a)};
}

static enum alert_likeness expected_comparison(const struct alert_strings *a,
                                               const struct alert_strings *b)
{
    if (!labels_eq(a->labels, b->labels))
        return ALERT_OTHER_LABELS;
    return labels_eq(a->annotations, b->annotations) && str_eq(a->generator_url, b->generator_url)
               ? ALERT_SAME_STRINGS
               : ALERT_OTHER_STRINGS;
}

static void assert_object(struct str got, struct labels l)
{
    struct buf want CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &want};

    json_open_object(&w);
    LABELS_EACH (&l, it) {
        json_key_str(&w, it->name);
        json_add_str(&w, it->value);
    }
    json_close_object(&w);
    assert_str_eq(got, want.p);
}

/* Reads the database format without the labels that references need. */
static void assert_repacks(const struct alert_text *text, const struct alert_strings *w,
                           enum alert_repacking how)
{
    const struct alert_strings *pattern = &text->form->pattern;
    struct alert_packer packer = {0};
    struct alert_unpacker u =
        alert_unpacker(alert_repack(&packer, pattern, alert_text_packed(text), how));
    bool full = how == REPACK_IN_FULL;

    for (size_t i = 0; i < w->labels.n; i++)
        assert_true(str_eq(alert_unpack_label(&u, full ? STR("?") : pattern->labels.v[i].value),
                           w->labels.v[i].value));
    for (size_t i = 0; i < w->annotations.n; i++)
        assert_true(alert_unpack_equals(&u, full ? STR("?") : pattern->annotations.v[i].value,
                                        w->annotations.v[i].value));
    assert_true(
        alert_unpack_equals(&u, full ? STR("?") : pattern->generator_url, w->generator_url));
    assert_false(u.numbers.broken || u.texts.broken);
    assert_int_equal(bytes_left(&u.numbers) + bytes_left(&u.texts), 0);
    alert_packer_clear(&packer);
}

static void assert_round_trip(const struct alert_text *text, const struct alert_strings *w,
                              struct arena *a)
{
    struct alert_strings back = alert_text_strings(text, a);
    struct alert_json json = alert_text_json(text, a);
    struct buf b CLEARED = BUF_EMPTY;

    assert_int_equal(expected_comparison(&back, w), ALERT_SAME_STRINGS);
    assert_int_equal(alert_text_compare(text, w), ALERT_SAME_STRINGS);
    assert_true(labels_eq(alert_text_labels(text, a), w->labels));
    assert_true(str_eq(alert_text_label(text, STR("c")), labels_get(w->labels, STR("c"))));
    assert_repacks(text, w, REPACK_DIFFERENCE);
    assert_repacks(text, w, REPACK_IN_FULL);
    assert_object(json.labels, w->labels);
    assert_object(json.annotations, w->annotations);
    if (w->generator_url.n > 0)
        json_add_str(&(struct json_writer){.out = &b}, w->generator_url);
    assert_str_eq(json.generator_url, b.p);
    buf_reset(&b);
    alert_text_add_labels_json(&b, text);
    assert_object(buf_str(&b), w->labels);
}

static void stored_text_round_trips(void **state)
{
    struct arena *arena = arena_new(0);
    struct alert_strings words[STORED] = {0};
    struct alert_text *stored[STORED] = {0};
    struct alert_texts texts = {0};
    size_t outcomes[3] = {0};
    struct rand r;

    (void)state;
    rand_seed(&r, 19);
    for (size_t round = 0; round < 6000; round++) {
        size_t i = (size_t)rand_below(&r, STORED), from = (size_t)rand_below(&r, STORED);
        struct alert_strings w = similar_alert(&r, &words[from], arena);

        if (stored[from] != NULL) {
            assert_round_trip(stored[from], &words[from], arena);
            assert_int_equal(alert_text_compare(stored[from], &w),
                             expected_comparison(&words[from], &w));
            outcomes[expected_comparison(&words[from], &w)]++;
        }
        alert_text_free(&texts, stored[i]);
        words[i] = w;
        stored[i] = alert_text_new(&texts, &w);
    }
    for (size_t i = 0; i < ARRAY_SIZE(outcomes); i++)
        assert_true(outcomes[i] > 50);
    for (size_t i = 0; i < STORED; i++)
        alert_text_free(&texts, stored[i]);
    assert_int_equal(texts.bytes, 0);
    alert_texts_clear(&texts);
    arena_free(arena);
}

static void only_differences_from_the_pattern_are_stored(void **state)
{
    struct label label = {STR("instance"), STR("node-17:9100")};
    struct label note = {STR("description"), STR("The disk of node-17 is 91.5% full, and grows.")};
    struct label other_label = {label.name, STR("node-4:9100")};
    struct label other_note = {note.name, STR("The disk of node-4 is 97% full, and grows.")};
    struct alert_strings pattern = {{&label, 1}, {&note, 1}, STR("http://prometheus/graph")};
    struct alert_strings w = {{&other_label, 1}, {&other_note, 1}, pattern.generator_url};
    struct label_mentions none = {0};
    struct alert_packer packer = {0};

    (void)state;
    assert_str_eq(alert_pack(&packer, &pattern, &none, &w).annotation_bytes, "47");
    assert_str_eq(alert_pack(&packer, &pattern, &none, &w).label_bytes, "node-4:9100");
    assert_int_equal(alert_pack(&packer, &pattern, &none, &pattern).bytes.n, 4);
    alert_packer_clear(&packer);
}

/* Expands the template that `seed` selects, which consists of fixed text, label values and measured
 * values. */
static struct str expand_template(uint64_t seed, struct labels labels, struct rand *values,
                                  struct arena *a)
{
    struct buf b = BUF_EMPTY;
    struct rand r;

    rand_seed(&r, seed);
    for (uint64_t n = rand_below(&r, 30); n > 0; n--) {
        if (rand_chance(&r, 5000))
            buf_add_str(&b, labels.v[rand_below(&r, labels.n)].value);
        else
            buf_add_str(&b, random_text(rand_chance(&r, 1000) ? values : &r, a));
    }
    return buf_take(&b, a);
}

static void texts_that_mention_labels_round_trip(void **state)
{
    struct arena *a = arena_new(0);
    struct alert_texts texts = {0};
    size_t with_references = 0;
    struct rand r;

    (void)state;
    rand_seed(&r, 37);
    for (uint64_t rule = 0; rule < 400; rule++, arena_reset(a)) {
        struct label labels[MENTION_LABELS_MAX + 3], note = {.name = STR("description")};
        struct alert_strings w = {.labels = {labels, rule % 10 == 0 ? ARRAY_SIZE(labels) : 3},
                                  .annotations = {&note, 1}};
        struct alert_text *stored[4];

        for (size_t i = 0; i < ARRAY_SIZE(stored); i++) {
            for (size_t k = 0; k < w.labels.n; k++)
                labels[k] = (struct label){arena_fmt(a, "l%02zu", k), random_text(&r, a)};
            for (size_t send = 0; send < 2; send++) {
                note.value = expand_template(rule, w.labels, &r, a);
                w.generator_url = expand_template(~rule, w.labels, &r, a);
                w.annotations.n = rand_chance(&r, 9000);
                stored[i] = send == 0 ? alert_text_new(&texts, &w)
                                      : alert_text_replace(&texts, stored[i], &w);
                assert_round_trip(stored[i], &w, a);
            }
            with_references += stored[i]->referenced_bytes > 0;
        }
        for (size_t i = 0; i < ARRAY_SIZE(stored); i++)
            alert_text_free(&texts, stored[i]);
    }
    assert_true(with_references > 600);
    assert_int_equal(texts.bytes + texts.referenced_bytes, 0);
    alert_texts_clear(&texts);
    arena_free(a);
}

static void mentioned_label_value_is_stored_once(void **state)
{
    struct label pod = {STR("pod"), STR("web-x7k2p")};
    struct label note = {STR("description"), STR("Pod shop/web-x7k2p uses 91% of its memory.")};
    struct alert_strings w = {{&pod, 1}, {&note, 1}, STR("/graph?pod=%22web-x7k2p%22")};
    struct alert_texts texts = {0};
    struct alert_text *first = alert_text_new(&texts, &w), *second;

    (void)state;
    pod.value = STR("worker-0");
    note.value = STR("Pod shop/worker-0 uses 87% of its memory.");
    w.generator_url = STR("/graph?pod=%22worker-0%22");
    second = alert_text_new(&texts, &w);
    assert_true(str_ends(alert_text_packed(second), STR("worker-087")));
    assert_int_equal(second->referenced_bytes, 2 * pod.value.n);
    note.value = STR("Pod shop/worker-1 uses 87% of its memory.");
    assert_int_equal(alert_text_compare(second, &w), ALERT_OTHER_STRINGS);
    alert_text_free(&texts, first);
    alert_text_free(&texts, second);
    alert_texts_clear(&texts);
}

static void long_label_values_are_referenced_up_to_a_limit(void **state)
{
    struct arena *a = arena_new(0);
    struct alert_texts texts = {0};
    struct label label = {.name = STR("line")}, note = {.name = STR("description")};
    struct alert_strings w = {{&label, 1}, {&note, 1}, STR("url")};
    static const struct {
        int length;
        size_t referenced;
    } cases[] = {{500, 0}, {1000, 2000}, {5000, 5000}, {9000, 0}};
    struct alert_text *stored[ARRAY_SIZE(cases)];

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        label.value = arena_fmt(a, "%zu%0*d", i, cases[i].length - 1, 0);
        note.value = arena_fmt(a, "Logged " STR_FMT " and " STR_FMT, STR_ARG(label.value),
                               STR_ARG(label.value));
        stored[i] = alert_text_new(&texts, &w);
        assert_round_trip(stored[i], &w, a);
        assert_int_equal(stored[i]->referenced_bytes, cases[i].referenced);
    }
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        alert_text_free(&texts, stored[i]);
    alert_texts_clear(&texts);
    arena_free(a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(stored_text_round_trips),
        cmocka_unit_test(texts_that_mention_labels_round_trip),
        cmocka_unit_test(long_label_values_are_referenced_up_to_a_limit),
        cmocka_unit_test(mentioned_label_value_is_stored_once),
        cmocka_unit_test(only_differences_from_the_pattern_are_stored),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
