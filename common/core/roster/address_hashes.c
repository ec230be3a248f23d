#include "common/core/roster/address_hashes.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/hash.h"
#include "common/base/json/json_fields.h"
#include "common/core/roster/needed_contacts.h"

#define SEPARATORS "&=?/,;:\"'<>{}[]\n"
#define PARTS_MAX 200
#define HASH_MAX 65535

/* Removes the first part from *rest. Returns its hash, or 0 if it has no letters or digits. */
static uint64_t hash_next_part(struct str *rest)
{
    size_t end = str_find_any(*rest, 0, SEPARATORS);
    struct buf plain CLEARED = BUF_EMPTY;

    for (size_t n = 0; n < end; n++) {
        if (ascii_is_alnum(rest->p[n]) && (plain.n > 0 || rest->p[n] != '0'))
            buf_add_char(&plain, ascii_lower(rest->p[n]));
    }
    *rest = str_sub(*rest, end + 1, rest->n);
    return plain.n > 0 ? 1 + xxh64(plain.p, plain.n, 0) % HASH_MAX : 0;
}

struct writer {
    struct json_writer *w;
    size_t parts;
};

static void write_parts(const struct config_field *f UNUSED, struct str text, void *arg)
{
    struct buf decoded CLEARED = BUF_EMPTY;
    struct writer *to = arg;

    if (url_unescape(&decoded, text, false, NULL))
        text = buf_str(&decoded);
    while (text.n > 0) {
        uint64_t hash = hash_next_part(&text);

        if (hash != 0 && to->parts++ < PARTS_MAX)
            json_add_u64(to->w, hash);
    }
}

void address_hashes_write(struct json_writer *w, const struct receiver *r)
{
    struct writer to = {.w = w};

    json_key_array(w, "addresses");
    for (size_t n = 0; n < r->n; n++)
        integration_each_text(&r->v[n], write_parts, &to);
    json_close_array(w);
}

static bool has_hash(const struct json_view *list, uint64_t wanted)
{
    JSON_VIEW_EACH (list, it) {
        uint64_t hash;

        if (json_view_u64(it, &hash) && hash == wanted)
            return true;
    }
    return false;
}

bool address_hashes_have(const struct json_view *o, struct str contact)
{
    bool has_part = false;

    while (contact.n > 0) {
        uint64_t hash = hash_next_part(&contact);

        if (hash != 0 && !has_hash(json_view_find(o, STR("addresses")), hash))
            return false;
        has_part |= hash != 0;
    }
    return has_part;
}
