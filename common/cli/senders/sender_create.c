/* The command "sender create", which generates a key and its configuration entry. */
#include "common/base/ascii_and_encodings.h"
#include "common/base/json/json.h"
#include "common/cli/lib/text_input.h"
#include "common/cli/senders/sender.h"
#include "common/core/access/tokens.h"
#include "common/io/sys/clock_and_entropy.h"
#include "edge/core/config/senders_load.h"

#include <stdio.h>

#define IMPORTED_KEY_CHARS_MAX 128

static int make_key(const char *file, struct arena *a, struct str *ret, struct err *err)
{
    char random[SENDER_KEY_CHARS / 2], hex[SENDER_KEY_CHARS + 1];

    if (file == NULL) {
        entropy_fill(random, sizeof(random));
        hex_text(random, sizeof(random), hex);
        *ret = arena_str(a, str_from(hex));
        return 0;
    }
    if (text_input_read(file, KIB(4), a, ret, err) < 0)
        return -EIO;
    *ret = str_trim(*ret);
    if (ret->n < SENDER_KEY_CHARS || ret->n > IMPORTED_KEY_CHARS_MAX || !ascii_is_token(*ret))
        return err_set(err, -EINVAL, "%s must contain one key of %d to %d characters", file,
                       SENDER_KEY_CHARS, IMPORTED_KEY_CHARS_MAX);
    return 0;
}

static int add_labels(struct buf *yaml, const struct cli_args *args, struct err *err)
{
    const char *option;
    size_t at = 0, n = 0;

    while ((option = cli_next(args, "label", &at)) != NULL) {
        struct str text = str_from(option), name = str_sub(text, 0, str_find_char(text, '='));
        struct str value = str_sub(text, name.n + 1, text.n);
        struct json_writer w = {.out = yaml};

        if (!label_name_valid_classic(name) || value.n == 0)
            return err_set(err, -EINVAL, "invalid --label \"%s\": expected NAME=VALUE", option);
        buf_add_fmt(yaml, "%s      " STR_FMT ": ", n++ == 0 ? "    labels:\n" : "", STR_ARG(name));
        json_add_str(&w, value);
        buf_add_char(yaml, '\n');
    }
    return 0;
}

int sender_create_run(const struct cli_args *args)
{
    const char *output = cli_get(args, "output"), *file = cli_get(args, "key-file");
    struct buf yaml CLEARED = BUF_EMPTY, json CLEARED = BUF_EMPTY;
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct str name = str_from(args->args[0]), key, hash;
    struct json_writer w = {.out = &json};
    char hex[2 * SHA256_BYTES + 1];
    struct err err;

    if (strcmp(output, "text") != 0 && strcmp(output, "json") != 0)
        return cli_fail("invalid --output \"%s\": expected text or json", output);
    if (!sender_name_valid(name))
        return cli_fail(
            "invalid sender name; use 1 to %d letters, digits, periods, underscores or hyphens",
            SENDER_NAME_MAX);
    if (make_key(file, a, &key, &err) < 0)
        return cli_fail("%s", err.text);
    sha256_hex(key.p, key.n, hex);
    hash = arena_fmt(a, TOKEN_HASH_PREFIX "%s", hex);
    buf_add_fmt(&yaml, "senders:\n  - name: \"%s\"\n    key_hashes:\n      - %s\n", name.p, hash.p);
    if (add_labels(&yaml, args, &err) < 0)
        return cli_fail("%s", err.text);
    if (strcmp(output, "json") == 0) {
        JSON_OBJECT(&w, KV("v", 1), KV("name", name),
                    kv_str(file != NULL ? "key_file" : "key", file != NULL ? str_from(file) : key),
                    KV("hash", hash), KV("yaml", buf_str(&yaml)));
        printf("%s\n", json.p);
        return 0;
    }
    if (file == NULL)
        printf("Copy the key now, because it cannot be shown again:\n\n  %s\n\n", key.p);
    printf("Merge this into federation.yml on each edge of the site, and then reload:\n\n%s",
           yaml.p);
    return 0;
}
