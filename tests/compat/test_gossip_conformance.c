/* Tests the gossip wire format against the test vectors in $TOCSIN_CONFORMANCE/gossip. Each
 * datagram and TCP conversation is decoded and encoded again. If it was captured from a real node,
 * the result must be identical, including compression. The test is skipped if the variable is not
 * set. */
#include "tests/lib/test.h"

#include "common/base/err.h"
#include "common/core/gossip/wire/conn_message.h"
#include "common/core/gossip/wire/packet.h"
#include "tests/lib/lzw_compress.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>

static struct arena *arena;

static char *path_of(const char *name)
{
    static char path[4096];

    (void)snprintf(path, sizeof(path), "%s/gossip/%s", getenv("TOCSIN_CONFORMANCE"), name);
    return path;
}

static int hex_digit(int c)
{
    return c >= '0' && c <= '9' ? c - '0' : c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

static struct str read_hex(FILE *f, bool one_line)
{
    struct buf b;
    struct str s;
    int c, high = -1;

    buf_init(&b, 0);
    while ((c = fgetc(f)) != EOF && !(one_line && c == '\n')) {
        int digit = hex_digit(c);

        if (digit < 0)
            continue;
        if (high >= 0)
            buf_add_char(&b, (char)(high << 4 | digit));
        high = high >= 0 ? -1 : digit;
    }
    s = arena_str(arena, buf_str(&b));
    buf_clear(&b);
    return s;
}

static struct str hex_file(const char *name)
{
    FILE *f = fopen(path_of(name), "r");
    struct str s;

    assert_non_null(f);
    s = read_hex(f, false);
    (void)fclose(f);
    assert_true(s.n > 0);
    return s;
}

static void assert_bytes(const char *name, struct str got, struct str want)
{
    if (!str_eq(got, want))
        fail_msg("%s: written again it has %zu bytes instead of %zu, or others", name, got.n,
                 want.n);
}

static void add_compressed(struct buf *b, struct str plain)
{
    struct wire_message m = {.type = WIRE_COMPRESS};
    struct buf packed;

    buf_init(&packed, 0);
    lzw_compress(plain, &packed);
    m.compress.bytes = buf_str(&packed);
    wire_add(b, &m);
    buf_clear(&packed);
}

/* ---- Datagrams ---- */

static struct str label_of(struct str datagram)
{
    return (uint8_t)datagram.p[0] == WIRE_LABEL ? str_sub(datagram, 2, 2 + (uint8_t)datagram.p[1])
                                                : STR_EMPTY;
}

static struct str reencode_packet(const char *name, struct str label, const struct packet *p)
{
    struct str again[PACKET_PARTS_MAX];
    struct buf b, packed;
    const char *why;

    buf_init(&b, 0);
    buf_init(&packed, 0);
    for (size_t i = 0; i < p->n; i++) {
        struct wire_message m;

        if (wire_read(p->v[i], &m, &why) < 0)
            fail_msg("%s: message %zu: %s", name, i, why);
        buf_reset(&b);
        wire_add(&b, &m);
        again[i] = arena_str(arena, buf_str(&b));
    }
    buf_reset(&b);
    if (p->expanded) {
        struct str one;

        packet_add(&b, STR_EMPTY, false, again, p->n);
        add_compressed(&packed, buf_str(&b));
        one = arena_str(arena, buf_str(&packed));
        buf_reset(&b);
        packet_add(&b, label, p->checked, &one, 1);
    } else {
        packet_add(&b, label, p->checked, again, p->n);
    }
    label = arena_str(arena, buf_str(&b));
    buf_clear(&b);
    buf_clear(&packed);
    return label;
}

static void check_datagram(const char *name, struct str bytes, bool exact)
{
    struct packet p, reparsed;
    const char *why;
    struct str again;

    if (packet_read(bytes, label_of(bytes), arena, &p, &why) < 0)
        fail_msg("%s: %s", name, why);
    assert_false(p.truncated);
    again = reencode_packet(name, label_of(bytes), &p);
    if (exact)
        assert_bytes(name, again, bytes);
    assert_int_equal(packet_read(again, label_of(bytes), arena, &reparsed, &why), 0);
    assert_bytes(name, reencode_packet(name, label_of(bytes), &reparsed), again);
}

/* ---- TCP conversations ---- */

static struct str write_message(const char *name, const struct conn_message *m)
{
    struct buf b;
    struct str s;

    buf_init(&b, 0);
    switch (m->type) {
    case WIRE_PUSH_PULL:
        assert_int_equal(m->user.n, m->head.user_state);
        conn_add_push_pull(&b, &m->head, m->records);
        buf_add_str(&b, m->user);
        break;
    case WIRE_USER:
        conn_add_user(&b, m->user);
        break;
    case WIRE_PING:
    case WIRE_ACK:
    case WIRE_ERR:
        wire_add(&b, &m->small);
        break;
    default:
        fail_msg("%s: type %d", name, (int)m->type);
    }
    s = arena_str(arena, buf_str(&b));
    buf_clear(&b);
    return s;
}

static void check_conversation(const char *name, struct str bytes, bool from_client, bool exact)
{
    struct str label = from_client ? label_of(bytes) : STR_EMPTY;

    for (size_t piece = 1; piece <= bytes.n; piece = piece == 1 ? bytes.n : bytes.n + 1) {
        struct conn_reader r;
        struct conn_message m;
        const char *why = NULL;
        struct str plain;
        struct buf b;
        int done = 0;

        conn_reader_init(&r, from_client, label);
        for (size_t at = 0; at < bytes.n; at += piece) {
            assert_int_equal(done, 0);
            done = conn_reader_add(&r, str_sub(bytes, at, at + piece), &why);
            if (done < 0)
                fail_msg("%s: at %zu of %zu: %s", name, at, bytes.n, why);
        }
        assert_int_equal(done, 1);
        if (conn_reader_message(&r, arena, &m, &why) < 0)
            fail_msg("%s: %s", name, why);
        plain = write_message(name, &m);
        buf_init(&b, 0);
        conn_add_label(&b, label);
        if (r.is_expanded)
            add_compressed(&b, plain);
        else
            buf_add_str(&b, plain);
        if (exact)
            assert_bytes(name, buf_str(&b), bytes);
        buf_clear(&b);
        conn_reader_clear(&r);
    }
}

/* ---- TLS captures, where datagrams are wrapped in frames ---- */

/* Returns the payload (field 4) of a MemberlistMessage frame. Lengths must be below 2^14. */
static struct str message_of(struct str frame)
{
    for (size_t at = 0; at + 1 < frame.n;) {
        uint8_t tag = (uint8_t)frame.p[at++];
        size_t n = (uint8_t)frame.p[at++];

        if ((tag & 7) == 0)
            continue;
        if (n >= 128)
            n = (n & 127) | (size_t)(uint8_t)frame.p[at++] << 7;
        if (tag >> 3 == 4)
            return str_sub(frame, at, at + n);
        at += n;
    }
    return STR_EMPTY;
}

static size_t check_tls_side(const char *name, struct str bytes, bool from_client)
{
    size_t at = 0, packets = 0;

    while (from_client && at + 4 <= bytes.n) {
        const uint8_t *u = (const uint8_t *)bytes.p + at;
        size_t n = (size_t)u[0] | (size_t)u[1] << 8 | (size_t)u[2] << 16;
        struct str message = message_of(str_sub(bytes, at + 4, at + 4 + n));

        at += 4 + n;
        /* A frame without a payload has type STREAM, and the remaining bytes are a conversation. */
        if (message.n == 0)
            break;
        check_datagram(name, message, true);
        packets++;
    }
    if (at < bytes.n)
        check_conversation(name, str_sub(bytes, at, bytes.n), from_client, true);
    return packets;
}

static void check_tls(const char *name)
{
    FILE *f = fopen(path_of(name), "r");
    struct buf sides[2];
    char direction[5];

    assert_non_null(f);
    buf_init(&sides[0], 0);
    buf_init(&sides[1], 0);
    while (fread(direction, 1, 4, f) == 4)
        buf_add_str(&sides[direction[0] == 'c'], read_hex(f, true));
    (void)fclose(f);
    (void)check_tls_side(name, buf_str(&sides[1]), true);
    (void)check_tls_side(name, buf_str(&sides[0]), false);
    buf_clear(&sides[0]);
    buf_clear(&sides[1]);
}

/* ---- Running all test vectors ---- */

static const struct {
    const char *name, *why;
} invalid_vectors[] = {
    {"n01-bad-crc.hex", "checksum mismatch"},
    {"n10-compress-in-compress.hex", "invalid nesting of compound, compressed or labeled messages"},
    {"t08-errmsg.c2s.hex", "the peer uses memberlist encryption, which is not supported"},
};
/* Name prefixes of handwritten vectors that use encodings that tocsin accepts but never produces,
 * so they do not round-trip byte for byte. */
static const char *const inexact[] = {"n02-", "n03-", "t11-v2-integer-forms-accepted.c2s",
                                      "t15-version-mismatch.c2s"};

static bool check_invalid_vector(const char *name)
{
    for (size_t i = 0; i < ARRAY_SIZE(invalid_vectors); i++) {
        struct conn_reader r;
        struct packet p;
        const char *why = NULL;

        if (strcmp(name, invalid_vectors[i].name) != 0)
            continue;
        if (name[0] == 't') {
            conn_reader_init(&r, true, STR_EMPTY);
            assert_int_equal(conn_reader_add(&r, hex_file(name), &why), -EINVAL);
            assert_false(r.head_read);
            conn_reader_clear(&r);
        } else {
            assert_int_equal(packet_read(hex_file(name), STR_EMPTY, arena, &p, &why), -EINVAL);
        }
        assert_str_eq(str_from(why), invalid_vectors[i].why);
        return true;
    }
    return false;
}

static void check_file(const char *name)
{
    bool exact = true;

    for (size_t i = 0; i < ARRAY_SIZE(inexact); i++)
        if (strncmp(name, inexact[i], strlen(inexact[i])) == 0)
            exact = false;
    if (check_invalid_vector(name))
        return;
    if (name[0] == 'x')
        check_tls(name);
    else if (name[0] == 't')
        check_conversation(name, hex_file(name), strstr(name, ".c2s.") != NULL, exact);
    else
        check_datagram(name, hex_file(name), exact);
}

static void every_vector_round_trips(void **state)
{
    struct dirent **entries;
    size_t checked = 0;
    int n;

    (void)state;
    if (getenv("TOCSIN_CONFORMANCE") == NULL) {
        skip();
        return;
    }
    n = scandir(path_of(""), &entries, NULL, alphasort);
    assert_true(n > 0);
    for (int i = 0; i < n; i++) {
        const char *name = entries[i]->d_name;

        if (str_ends(str_from(name), STR(".hex"))) {
            check_file(name);
            arena_reset(arena);
            checked++;
        }
        free(entries[i]);
    }
    free(entries);
    print_message("%zu vectors\n", checked);
    assert_true(checked > 60);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_vector_round_trips),
    };
    int failed;

    arena = arena_new(0);
    failed = cmocka_run_group_tests(tests, NULL, NULL);
    arena_free(arena);
    return failed;
}
