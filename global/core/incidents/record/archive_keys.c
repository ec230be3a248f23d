#include "global/core/incidents/record/archive_keys.h"

#include "common/base/hash.h"
#include "common/base/vec.h"
#include "common/core/integrations/services/sms_code.h"
#include "common/core/integrations/services/twilio.h"
#include "common/core/notify/digest.h"
#include "global/core/incidents/record/incident.h"

enum { SEED_ID, SEED_RECIPIENT, SEED_PAGE, SEED_SID, SEED_DIGEST, SEED_SMS_CODE };

uint64_t archive_key_of_id(struct str prefix)
{
    prefix = str_sub(prefix, 0, INCIDENT_PREFIX_MIN);
    return xxh64(prefix.p, prefix.n, SEED_ID);
}

uint64_t archive_key_of_recipient(struct str name)
{
    return xxh64(name.p, name.n, SEED_RECIPIENT);
}

uint64_t archive_key_of_page(struct str key)
{
    return xxh64(key.p, key.n, SEED_PAGE);
}

uint64_t archive_key_of_sid(struct str sid)
{
    return xxh64(sid.p, sid.n, SEED_SID);
}

uint64_t archive_key_of_digest(unsigned code)
{
    return xxh64(&code, sizeof(code), SEED_DIGEST);
}

uint64_t archive_key_of_sms_code(uint32_t value)
{
    return xxh64(&value, sizeof(value), SEED_SMS_CODE);
}

struct str message_code_subject(const struct incident *i, const struct message_fact *m)
{
    return strlen(m->key) == DIGEST_ID_N ? str_from(m->key) : incident_id(i);
}

static void add(struct archive_keys *keys, uint64_t key)
{
    VEC_EACH (keys, const uint64_t, known) {
        if (*known == key)
            return;
    }
    *VEC_PUSH(keys) = key;
}

/* A target is "RECEIVER" or "USER/RECEIVER". */
static void add_page(struct archive_keys *keys, const struct sent_page *p)
{
    struct str target = str_from(p->target);
    size_t slash = str_find_char(target, '/');

    add(keys, archive_key_of_recipient(str_sub(target, 0, slash)));
    if (slash < target.n)
        add(keys, archive_key_of_recipient(str_sub(target, slash + 1, target.n)));
    if (p->key[0] != '\0')
        add(keys, archive_key_of_page(str_from(p->key)));
}

/* The comment of an answer through Twilio ends with its SID. */
static void add_ack(struct archive_keys *keys, struct str comment)
{
    if (comment.n >= TWILIO_SID_N)
        add(keys, archive_key_of_sid(str_sub(comment, comment.n - TWILIO_SID_N, comment.n)));
}

struct archive_keys archive_keys_of(const struct incident *i, int64_t now_wall_ms)
{
    struct archive_keys keys = {0};

    add(&keys, archive_key_of_id(incident_id(i)));
    VEC_EACH (&i->known_as, char *const, name)
        add(&keys, archive_key_of_id(str_from(*name)));
    VEC_EACH (&i->facts.paged, struct sent_page *, p)
        add_page(&keys, *p);
    VEC_EACH (&i->facts.shared.acks, const struct ack, a)
        add_ack(&keys, str_from(a->comment));
    VEC_EACH (&i->digests, const struct digest_record, r)
        add(&keys, archive_key_of_digest(digest_code(r->id)));
    VEC_EACH (&i->facts.messages, const struct message_fact, m) {
        uint32_t value = sms_code_value(message_code_subject(i, m), m->sent_wall_ms);

        if (m->sent_wall_ms > now_wall_ms - SMS_CODE_LIFETIME_MS)
            add(&keys, archive_key_of_sms_code(value));
    }
    return keys;
}
