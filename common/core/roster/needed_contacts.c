#include "common/core/roster/needed_contacts.h"

#include "common/base/arrays.h"
#include "common/base/ascii_and_encodings.h"
#include "common/core/integrations/integration.h"

#define USER_FIELD ".User."

static void visit_yaml(const struct config_field *f, const struct yaml_node *n, config_text_fn fn,
                       void *arg)
{
    if (n == NULL)
        return;
    if (n->kind == YAML_SCALAR)
        fn(f, n->text, arg);
    for (size_t k = 0; (n->kind == YAML_LIST || n->kind == YAML_MAP) && k < n->n; k++)
        visit_yaml(f, n->items[k], fn, arg);
}

void integration_each_text(const struct receiver_integration *to, config_text_fn fn, void *arg)
{
    const struct config_section *s = &to->integration->section;

    config_each_text(s, to->config, NULL, fn, arg);
    for (const struct config_field *f = s->fields; f < s->fields + s->fields_n; f++) {
        const void *value = (const char *)to->config + f->offset;

        if (f->kind == CONFIG_ANY || f->kind == CONFIG_ANY_MAP)
            visit_yaml(f, *(const struct yaml_node *const *)value, fn, arg);
    }
}

struct keys {
    struct arena *arena;
    struct str *v;
    size_t n, cap;
};

/* Returns the keyword, function name or chain of fields at the start of the text, or "". */
static struct str first_word(struct str text)
{
    size_t n = 0;

    while (n < text.n && (ascii_is_alnum(text.p[n]) || text.p[n] == '_' || text.p[n] == '.'))
        n++;
    return str_sub(text, 0, n);
}

static void add_key(struct keys *keys, struct str key)
{
    if (str_eq_c(key, "name") || str_eq_c(key, "full_name") || str_is_among(key, keys->v, keys->n))
        return;
    *ARENA_PUSH(keys->arena, keys) = arena_str(keys->arena, key);
}

static void add_keys(const struct config_field *f, struct str text, void *arg)
{
    static const struct str conditions[] = {STR_INIT("if"), STR_INIT("with"), STR_INIT("or"),
                                            STR_INIT("default")};
    struct keys *keys = arg;
    size_t before = keys->n;
    bool in_action = false;

    while (f->rendering != CONFIG_LITERAL && text.n > 0) {
        struct str word = in_action ? first_word(text) : STR_EMPTY;

        if (str_is_among(word, conditions, ARRAY_SIZE(conditions))) {
            keys->n = before;
            return;
        }
        if (str_starts(word, STR(USER_FIELD)))
            add_key(keys, str_sub(word, strlen(USER_FIELD), word.n));
        if (str_starts(text, STR("{{")) || str_starts(text, STR("}}")))
            in_action = text.p[0] == '{';
        text = str_sub(text, word.n > 0 ? word.n : 1, text.n);
    }
}

struct str_list integration_needed_contacts(const struct receiver_integration *to, struct arena *a)
{
    struct keys keys = {.arena = a};

    integration_each_text(to, add_keys, &keys);
    return (struct str_list){keys.v, keys.n};
}
