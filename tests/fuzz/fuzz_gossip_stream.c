/* Fuzzes gossip stream connections. The input must parse the same whether it arrives whole or in
 * pieces, the parser must respect its limits, and a node that receives the input must stay
 * consistent. The first byte selects the piece size and the sending side. */
#include "tests/fuzz/fuzz.h"

#include "common/core/gossip/gossip.h"
#include "common/core/gossip/wire/conn_message.h"

static int read_in_pieces(struct str bytes, size_t piece, bool from_dialler, struct conn_reader *r,
                          const char **why)
{
    int done = 0;

    conn_reader_init(r, from_dialler, STR_EMPTY);
    for (size_t at = 0; at < bytes.n && done == 0; at += piece)
        done = conn_reader_add(r, str_sub(bytes, at, at + piece), why);
    return done;
}

static void compare(struct str bytes, size_t piece, bool from_dialler, struct arena *a)
{
    struct conn_reader whole, split;
    struct conn_message m, n;
    const char *why = NULL, *why_split = NULL;
    int done = read_in_pieces(bytes, bytes.n, from_dialler, &whole, &why);

    /* The results may differ only for an oversized map, which one reader may detect earlier. */
    assert(read_in_pieces(bytes, piece, from_dialler, &split, &why_split) == done ||
           bytes.n > CONN_PIECE_MAX);
    assert(whole.expanded.n <= CONN_EXPANDED_MAX && whole.in.n <= bytes.n);
    if (done == 1 && split.stage == CONN_COMPLETE) {
        int r = conn_reader_message(&whole, a, &m, &why);

        assert(conn_reader_message(&split, a, &n, &why_split) == r);
        if (r == 0) {
            assert(m.type == n.type && m.head.nodes == n.head.nodes && str_eq(m.user, n.user));
            assert(m.head.nodes <= CONN_NODES_MAX);
        }
    }
    conn_reader_clear(&whole);
    conn_reader_clear(&split);
}

static void feed(struct str bytes, struct arena *a)
{
    struct gossip_options o = {.name = STR("me"),
                               .address = {.n = 4, .bytes = {10, 0, 0, 1}, .port = 9094},
                               .seed = 1,
                               .peers_max = 20};
    struct gossip_address from = {.n = 4, .bytes = {10, 0, 0, 2}, .port = 9094};
    struct now now = {.mono_ms = 1000};
    struct gossip *g = gossip_new(&o, now);
    const struct gossip_peer **v;
    struct gossip_output out;
    uint64_t id;

    gossip_output_init(&out, a);
    id = gossip_accept(g, now, &from);
    assert(id != 0);
    gossip_conn_bytes(g, now, id, bytes, &out);
    gossip_join(g, now, &from, &out);
    id = out.ops[out.ops_n - 1].id;
    gossip_conn_opened(g, now, id, &out);
    gossip_conn_bytes(g, now, id, bytes, &out);
    now.mono_ms += 20000;
    gossip_tick(g, now, &out);
    assert(gossip_peers(g, true, a, &v) <= 20);
    assert(gossip_self(g)->state == GOSSIP_ALIVE);
    gossip_free(g);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena *a;

    if (size < 2)
        return 0;
    a = arena_new(0);
    compare(fuzz_text(data + 1, size - 1), 1 + (data[0] >> 1), (data[0] & 1) != 0, a);
    feed(fuzz_text(data + 1, size - 1), a);
    arena_free(a);
    return 0;
}
