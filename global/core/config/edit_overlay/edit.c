#include "global/core/config/edit_overlay/edit.h"

#include "common/base/arrays.h"
#include "common/base/ascii_and_encodings.h"
#include "common/core/model/labels.h"
#include "global/core/config/written_value.h"

#define NAME_BYTES_MAX 63

const char *edit_kind_name(enum edit_kind kind)
{
    static const char *const names[EDIT_KINDS] = {"user", "schedule", "team"};

    return names[kind];
}

struct str edit_key_text(struct edit_key key, struct arena *a)
{
    return arena_fmt(a, "%s/" STR_FMT "/" STR_FMT, edit_kind_name(key.kind), STR_ARG(key.name),
                     STR_ARG(key.setting));
}

struct str edit_contact_key(struct edit_key key)
{
    if (!str_starts(key.setting, STR(EDIT_CONTACT_PREFIX)))
        return STR_EMPTY;
    return str_sub(key.setting, strlen(EDIT_CONTACT_PREFIX), key.setting.n);
}

static bool is_name(struct str name)
{
    for (size_t i = 0; i < name.n; i++) {
        char c = name.p[i];

        if (!ascii_is_alnum(c) && c != '.' && c != '_' && c != '-')
            return false;
    }
    return name.n > 0 && name.n <= NAME_BYTES_MAX;
}

static bool is_setting(struct edit_key key)
{
    struct str contact = edit_contact_key(key);

    if (key.kind != EDIT_USER)
        return str_eq_c(key.setting, key.kind == EDIT_SCHEDULE ? "layers" : "escalation");
    if (contact.n > 0)
        return contact.n <= NAME_BYTES_MAX && label_name_valid_classic(contact);
    return str_eq_c(key.setting, "full_name") || str_eq_c(key.setting, "time_zone") ||
           str_eq_c(key.setting, "notify");
}

bool edit_key_parse(struct str text, struct edit_key *ret)
{
    struct str kind = str_sub(text, 0, str_find_char(text, '/'));
    struct str rest = str_sub(text, kind.n + 1, text.n);

    ret->name = str_sub(rest, 0, str_find_char(rest, '/'));
    ret->setting = str_sub(rest, ret->name.n + 1, rest.n);
    for (ret->kind = 0; ret->kind < EDIT_KINDS; ret->kind++) {
        if (str_eq_c(kind, edit_kind_name(ret->kind)))
            return is_name(ret->name) && is_setting(*ret);
    }
    return false;
}

int edit_key_cmp(struct edit_key a, struct edit_key b)
{
    int order = a.kind != b.kind ? COMPARE(a.kind, b.kind) : str_cmp(a.name, b.name);

    return order != 0 ? order : str_cmp(a.setting, b.setting);
}

bool edit_from_api(const struct json_view *item, struct arena *a, struct edit *ret)
{
    struct str key = arena_fmt(a, "%s/%s/%s", json_view_text(item, "kind").p,
                               json_view_text(item, "name").p, json_view_text(item, "setting").p);

    *ret = (struct edit){.author = json_view_text(json_view_find(item, STR("edit")), "author")};
    if (JSON_GET(item, NULL, INTO_HEX("file_hash", &ret->file_hash),
                 INTO_HEX("value_hash", &ret->hidden_hash), INTO("hidden", &ret->is_hidden),
                 INTO("file_layers", &ret->file_layers),
                 INTO("needs_confirmation", &ret->needs_confirmation)) < 0)
        return false;
    ret->value = ret->is_hidden ? arena_fmt(a, "\"hidden:%s\"", key.p)
                                : written_value_text(json_view_find(item, STR("value")), a);
    return edit_key_parse(key, &ret->key);
}

struct str edit_policy_name(struct str team, struct arena *a)
{
    return arena_fmt(a, STR_FMT "-edited",
                     STR_ARG(str_sub(team, 0, NAME_BYTES_MAX - strlen("-edited"))));
}

uint64_t edit_hash(struct edit_key key, struct str json)
{
    uint64_t hash = edit_value_hash(json);

    return edit_contact_key(key).n > 0 ? hash & UINT16_MAX : hash;
}
