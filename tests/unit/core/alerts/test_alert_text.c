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
    struct alert_packer packer = {0};

    (void)state;
    assert_str_eq(alert_pack(&packer, &pattern, &w).annotation_bytes, "47");
    assert_str_eq(alert_pack(&packer, &pattern, &w).label_bytes, "node-4:9100");
    assert_int_equal(alert_pack(&packer, &pattern, &pattern).bytes.n, 4);
    alert_packer_clear(&packer);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(stored_text_round_trips),
        cmocka_unit_test(only_differences_from_the_pattern_are_stored),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
