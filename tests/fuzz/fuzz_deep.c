#include "tests/fuzz/fuzz.h"

#include "common/base/text/time_text.h"
#include "common/core/integrations/message_helpers.h"

#include <errno.h>

/* Fuzzes nested template values. The input is used first as a rendered string and then as a
 * configuration value. The output must be valid JSON in both cases, although json_parse rejects
 * deep nesting and NUL in a key. */

static void check_json(const struct buf *b)
{
    struct json_object *o = NULL;
    struct err err = {0};

    if (json_parse(buf_str(b), (struct json_opt){0}, &o, &err) < 0)
        assert(err.code == -E2BIG || str_contains(buf_str(b), STR("\\u0000")));
    else
        json_object_put(o);
}

static void check_value(struct integration_call *c, const struct yaml_node *value)
{
    struct message m;
    struct json_writer w;
    struct err err = {0};
    struct buf b;
    int r;

    message_init(&m, c);
    buf_init(&b, MIB(1));
    json_writer_init(&w, &b);
    r = message_render_nested(&m, value, MESSAGE_KEYS_RENDERED, &w, &err);
    assert(r <= 0 && (r == 0) == (err.text[0] == '\0'));
    if (r == 0 && !b.overflow)
        check_json(&b);
    buf_clear(&b);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct template_set *templates;
    static const struct yaml_node text = {
        .kind = YAML_SCALAR, .line = 1, .quoted = true, .text = STR_INIT("{{ .CommonLabels.x }}")};
    struct str input = fuzz_text(data, size);
    struct label label = {STR("x"), input};
    struct notice notice = {.common_labels = {&label, 1}};
    struct integration_env env = {.now.wall_ms = 5000};
    struct arena *a = arena_new(0);
    struct integration_call call = {.notice = &notice, .env = &env, .arena = a};
    struct yaml_node *value = NULL;
    struct error_list m;

    if (templates == NULL)
        templates = template_set_new();
    env.templates = templates;
    check_value(&call, &text);
    error_list_init(&m);
    label.value = STR("[1, {a: y}]");
    if (yaml_parse(input, a, &value, &m) == 0)
        check_value(&call, value);
    error_list_clear(&m);
    arena_free(a);
    return 0;
}
