#include "global/core/incident/ack_list.h"

#include "common/base/utf8.h"
#include "common/base/vec.h"
#include "common/core/escalation/stream_cursor_snapshot.h"
#include "global/core/config/config.h"
#include "global/core/incident/incident.h"
#include "global/core/node/node.h"

struct ack *ack_find(struct incident *i, struct str id)
{
    return ack_list_find(&i->acks, id);
}

void comment_set(char **to, struct str comment)
{
    comment = str_sub(comment, 0, utf8_truncated_length(comment, MIRROR_COMMENT_MAX));
    free(*to);
    *to = comment.n > 0 ? xstrndup(comment.p, comment.n) : NULL;
}

/* Removes one revoked ack to make room. This is safe because anyone who was notified of the ack has
 * also been notified of its revocation, or will be by another node. */
static void evict_revoked(struct incident *i)
{
    for (size_t n = 0; n < i->acks.n; n++) {
        if (i->acks.v[n].revoked) {
            ack_clear(&i->acks.v[n]);
            VEC_REMOVE(&i->acks, n);
            return;
        }
    }
}

int ack_cmp(int64_t at_wall_ms, struct str id, const struct ack *b)
{
    return at_wall_ms != b->at_wall_ms ? (at_wall_ms < b->at_wall_ms ? -1 : 1)
                                       : str_cmp(id, str_from(b->id));
}

const struct ack *ack_current_snooze(const struct incident *i)
{
    return ack_list_snooze(&i->acks);
}

int64_t ack_snooze_end_wall_ms(const struct global *g, const struct ack *snooze)
{
    return node_now(g).wall_ms + (snooze->at_mono_ms + snooze->snooze_ms - node_now(g).mono_ms);
}

/* Makes room in a list that is full of active acks. Removes the oldest ack other than the current
 * snooze and adds its coverage to another one, so all nodes keep the same acks. Returns false, and
 * removes nothing, if the new ack is older than the one that would be removed. */
static bool evict_oldest(struct incident *i, struct str id, int64_t at_wall_ms)
{
    const struct ack *snooze = ack_current_snooze(i);
    size_t oldest = snooze == &i->acks.v[0] ? 1 : 0, successor;

    for (size_t n = 1; n < i->acks.n; n++) {
        const struct ack *a = &i->acks.v[n];

        if (a != snooze && ack_cmp(a->at_wall_ms, str_from(a->id), &i->acks.v[oldest]) < 0)
            oldest = n;
    }
    if (ack_cmp(at_wall_ms, id, &i->acks.v[oldest]) <= 0)
        return false;
    successor = oldest > 0 ? 0 : 1;
    (void)firing_set_merge(&i->acks.v[successor].firings, &i->acks.v[oldest].firings);
    i->acks.v[successor].bounded &= i->acks.v[oldest].bounded;
    ack_clear(&i->acks.v[oldest]);
    VEC_REMOVE(&i->acks, oldest);
    return true;
}

struct ack *ack_add(const struct global *g, struct incident *i, struct str id, struct str user,
                    int64_t at_wall_ms)
{
    struct ack *a;

    if (id.n == 0 || id.n >= sizeof(a->id))
        return NULL;
    if (i->acks.n >= INCIDENT_ACKS_MAX)
        evict_revoked(i);
    if (i->acks.n >= INCIDENT_ACKS_MAX && !evict_oldest(i, id, at_wall_ms))
        return NULL;
    user = str_sub(user, 0, ACK_USER_MAX);
    a = VEC_PUSH(&i->acks);
    *a = (struct ack){.user = xstrndup(user.p, user.n),
                      .at_wall_ms = at_wall_ms,
                      .by_user = global_config_user_with_access(node_config(g), user) != NULL,
                      .at_mono_ms =
                          node_now(g).mono_ms - max_i64(0, node_now(g).wall_ms - at_wall_ms)};
    memcpy(a->id, id.p, id.n);
    return a;
}
