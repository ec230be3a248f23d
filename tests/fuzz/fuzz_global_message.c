/* Fuzzes the parser of cluster messages between global nodes, which runs before the sender is
 * authenticated. */
#include "tests/fuzz/fuzz.h"

#include "common/base/err.h"
#include "common/core/model/cert_identity.h"
#include "global/core/cluster/replication/cluster_message.h"
#include "global/core/cluster/replication/mirror_codec.h"

static void check_bounds(const struct cluster_message *w)
{
    assert(w->node.n > 0 && w->node.n <= IDENTITY_NAME_MAX && w->peer.n > 0);
    assert(w->mirrors_n <= CLUSTER_MESSAGE_MIRRORS_MAX);
    for (size_t i = 0; i < w->mirrors_n; i++) {
        const struct mirror_wire *m = &w->mirrors[i];

        assert(m->incident.n > 0 && m->incident.n <= MIRROR_INCIDENT_MAX);
        assert(m->origin.n > 0 && m->origin.n <= IDENTITY_NAME_MAX);
        assert(m->body.n <= MIRROR_BODY_MAX && m->mac.n == MIRROR_MAC_HEX);
        assert(m->epoch > 0 && m->ver > 0);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena *a = arena_new(0);
    struct str text = fuzz_text(data, size);
    struct cluster_message w;
    struct err err = {0};

    if (cluster_message_read(text, &w, &err) < 0 ||
        cluster_message_read_mirrors(text, a, &w, &err) < 0)
        assert(err.text[0] != '\0');
    else
        check_bounds(&w);
    arena_free(a);
    return 0;
}
