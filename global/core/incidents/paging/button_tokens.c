#include "global/core/incidents/paging/button_tokens.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/hash.h"
#include "common/base/vec.h"
#include "common/core/integrations/buttons.h"
#include "common/core/integrations/services/registry.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/config.h"
#include "global/core/incidents/paging/ack_links.h"
#include "global/core/incidents/record/incident.h"

/* A token consists of the subject, a stamp and a signature. The stamp has 8 hexadecimal digits each
 * for the time in seconds and the epoch. */
#define STAMP_N 16
#define SIGNATURE_BYTES 15
#define SIGNATURE_N 20 /* In base64. */
#define TOKEN_MAX (INCIDENT_ID_N + STAMP_N + SIGNATURE_N)

_Static_assert(TOKEN_MAX + 2 <= BUTTON_DATA_MAX, "a button must hold the action and the token");

/* Revoked acks are counted too, because a manual escalation ends them without a new run. A full
 * list evicts revoked acks, so all of its entries count, and the epoch never decreases. */
unsigned incident_button_epoch(const struct incident *i)
{
    unsigned epoch = i->facts.shared.restart.run > i->facts.shared.at.run
                         ? i->facts.shared.restart.run
                         : i->facts.shared.at.run;

    VEC_EACH (&i->facts.shared.acks, const struct ack, a)
        epoch += a->revoked || i->facts.shared.acks.n >= INCIDENT_ACKS_MAX;
    return epoch;
}

static struct str with_signature(const struct global *g, struct str text, struct str holder,
                                 struct arena *a)
{
    uint8_t key[SHA256_BYTES], mac[SHA256_BYTES];
    struct buf input CLEARED = BUF_EMPTY, b = BUF_EMPTY;

    buf_add_fmt(&input, "%zu:", text.n);
    buf_add_str(&input, text);
    buf_add_str(&input, holder);
    hmac_sha256(node_config(g)->secret, STR("buttons"), key);
    hmac_sha256((struct str){(const char *)key, sizeof(key)}, buf_str(&input), mac);
    buf_add_str(&b, text);
    base64_add(&b, (struct str){(const char *)mac, SIGNATURE_BYTES}, true);
    return buf_take(&b, a);
}

struct message_buttons buttons_for_message(const struct global *g, const struct incident *i,
                                           const struct receiver_integration *to,
                                           const struct integration_call *call)
{
    const struct global_config *c = node_config(g);
    const struct notice *n = call->notice;
    bool is_personal = to->integration == &integration_ntfy;
    struct message_buttons ret = {.snooze_ms = c->buttons.snooze_ms};
    struct str text;

    if (node_context(g)->dry_run)
        return ret;
    /* The signature needs the secret and, for a personal token, the user's name. */
    if (c->secret.n == 0 || (is_personal && n->user == NULL))
        return ret;
    if (!buttons_config_accepts(&c->buttons, to->integration))
        return ret;
    text = arena_fmt(call->arena, STR_FMT "%08x%08x", STR_ARG(n->page->incident),
                     (uint32_t)(node_now(g).wall_ms / MS_PER_S), incident_button_epoch(i));
    ret.token = with_signature(g, text, is_personal ? n->user->name : STR_EMPTY, call->arena);
    ret.url = arena_fmt(call->arena, STR_FMT "/api/v1/ntfy", STR_ARG(link_base(g)));
    return ret;
}

bool button_token_read(const struct global *g, struct str text, struct str holder, struct arena *a,
                       struct button_token *ret)
{
    struct str content;
    uint64_t stamp;

    if (node_config(g)->secret.n == 0 || text.n <= STAMP_N + SIGNATURE_N || text.n > TOKEN_MAX)
        return false;
    content = str_sub(text, 0, text.n - SIGNATURE_N);
    if (!bytes_eq_const_time(with_signature(g, content, holder, a).p, text.p, text.n) ||
        !str_to_hex_u64(str_sub(content, content.n - STAMP_N, content.n), &stamp))
        return false;
    *ret = (struct button_token){.subject = str_sub(content, 0, content.n - STAMP_N),
                                 .epoch = (uint32_t)stamp,
                                 .sent_wall_ms = (int64_t)(stamp >> 32) * MS_PER_S};
    return true;
}
