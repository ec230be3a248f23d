/* Fuzzes Twilio's callbacks at a global node that has paged a user by text message and by call. A
 * line is a form, optionally followed by a space and a query, and the target signs both. $ID stands
 * for the incident, $SMS and $CALL for the queries of the two status callbacks, and the line "+"
 * opens another incident. */
#include "tests/fuzz/global_node.h"

#include "common/core/integrations/message_url.h"
#include "common/core/integrations/services/twilio.h"
#include "tests/unit/global/phone_world.h"

#define FIELDS_MAX 200 /* The node rejects a form with many more fields. */

static struct str decode(struct str text, struct arena *a)
{
    struct buf b = BUF_EMPTY;

    (void)url_unescape(&b, text, true, NULL);
    return buf_take(&b, a);
}

/* Signs the URL, followed by the distinct fields in sorted order. Returns "" for too many fields.
 */
static struct str sign(struct str query, struct str form, struct arena *a)
{
    struct buf text CLEARED = BUF_EMPTY, signature = BUF_EMPTY;
    struct label fields[FIELDS_MAX];
    uint8_t digest[SHA1_BYTES];
    struct str value, name;
    size_t n = 0;

    while (str_split(&form, '&', &value)) {
        if (n == FIELDS_MAX)
            return STR_EMPTY;
        name = str_sub(value, 0, str_find_char(value, '='));
        fields[n++] =
            (struct label){decode(name, a), decode(str_sub(value, name.n + 1, value.n), a)};
    }
    qsort(fields, n, sizeof(*fields), query_order);
    buf_add_str(&text, query.n > 0 ? STR(URL "?") : STR(URL));
    buf_add_str(&text, query);
    for (size_t i = 0; i < n; i++) {
        if (i > 0 && query_order(&fields[i - 1], &fields[i]) == 0)
            continue;
        buf_add_str(&text, fields[i].name);
        buf_add_str(&text, fields[i].value);
    }
    assert_true(hmac_sha1(STR("token"), buf_str(&text), digest));
    base64_add(&signature, (struct str){(const char *)digest, sizeof(digest)}, false);
    return buf_take(&signature, a);
}

static void send_callback(struct world *w, struct str line, struct arena *a)
{
    struct str form = str_sub(line, 0, str_find_char(line, ' '));
    struct str query = str_sub(line, form.n + 1, line.n);
    struct engine_request r = {.listener = LISTENER_WEB, .path = STR(PATH), .body = form};
    bool was_acked = incident_acked(newest(w));
    int status;

    r.query = str_sub(query, 0, str_find_char(query, '\0')); /* HTTP does not allow a NUL there. */
    r.signature = line;
    status = node_post(w, r)->status;
    assert(status == 403);
    assert(incident_acked(newest(w)) == was_acked);

    r.signature = sign(r.query, form, a);
    status = node_post(w, r)->status;
    assert((status != 403 || r.signature.n == 0) && status < 500);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct str rest, line;
    uint64_t seq = 1;
    char query[1024];
    struct world w;

    world_init_config(&w, "g1", PHONES);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = seq);
    deliver_all(&w);
    rest = expand(fuzz_text(data, size), "$ID", str_from(newest(&w)->id), a);
    rest = expand(rest, "$SMS", str_from(report_query(&w, 0, query)), a);
    rest = expand(rest, "$CALL", str_from(report_query(&w, 1, query)), a);
    for (size_t n = 0; n < INPUT_LINES_MAX && str_split(&rest, '\n', &line); n++) {
        if (str_eq_c(line, "+")) {
            seq++;
            SEND_ALERT(&w, fra_e1, UUID_A, .seq = seq, .fp = seq, .episode = seq,
                       .name = arena_fmt(a, "B%lu", seq).p);
            advance_with_duty(&w, fra_e1, UUID_A, 10 * MS_PER_S);
            deliver_all(&w);
        } else {
            send_callback(&w, line, a);
        }
    }
    node_finish(&w, a);
    return 0;
}
