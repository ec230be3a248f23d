#include "common/base/hash.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/hmac_context.h"

#include <assert.h>
#include <limits.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <stdatomic.h>

/* Every hash table lookup calls XXH64, so it is compiled into this file. */
#define XXH_INLINE_ALL
#include <xxhash.h>

static inline uint64_t fnv_step(uint64_t state, char byte)
{
    return (state ^ (uint8_t)byte) * UINT64_C(0x100000001b3);
}

uint64_t fnv1a_64(uint64_t state, const void *p, size_t n)
{
    const char *bytes = p;

    for (size_t i = 0; i < n; i++)
        state = fnv_step(state, bytes[i]);
    return state;
}

uint64_t str_hash(struct str s)
{
    return fnv1a_64(FNV1A_64_BASIS, s.p, s.n);
}

void fnv1a_64_of_four(const struct str v[4], uint64_t ret[4])
{
    uint64_t a = FNV1A_64_BASIS, b = a, c = a, d = a;
    size_t n = v[0].n;

    for (size_t k = 1; k < 4; k++)
        n = v[k].n < n ? v[k].n : n;
    for (size_t i = 0; i < n; i++) {
        a = fnv_step(a, v[0].p[i]);
        b = fnv_step(b, v[1].p[i]);
        c = fnv_step(c, v[2].p[i]);
        d = fnv_step(d, v[3].p[i]);
    }
    ret[0] = fnv1a_64(a, v[0].p + n, v[0].n - n);
    ret[1] = fnv1a_64(b, v[1].p + n, v[1].n - n);
    ret[2] = fnv1a_64(c, v[2].p + n, v[2].n - n);
    ret[3] = fnv1a_64(d, v[3].p + n, v[3].n - n);
}

uint64_t xxh64(const void *p, size_t n, uint64_t seed)
{
    assert(p != NULL || n == 0);
    return XXH64(p, n, seed);
}

/* Processes one nibble at a time to keep the table small. This fallback is only used if the CPU has
 * no CRC instruction. */
static uint32_t crc32c_table(uint32_t crc, const uint8_t *p, size_t n)
{
    static const uint32_t table[16] = {
        0x00000000, 0x105ec76f, 0x20bd8ede, 0x30e349b1, 0x417b1dbc, 0x5125dad3,
        0x61c69362, 0x7198540d, 0x82f63b78, 0x92a8fc17, 0xa24bb5a6, 0xb21572c9,
        0xc38d26c4, 0xd3d3e1ab, 0xe330a81a, 0xf36e6f75,
    };

    for (size_t i = 0; i < n; i++) {
        crc ^= p[i];
        crc = crc >> 4 ^ table[crc & 15];
        crc = crc >> 4 ^ table[crc & 15];
    }
    return crc;
}

#ifdef __x86_64__
__attribute__((target("sse4.2"))) static uint32_t crc32c_sse42(uint32_t crc, const uint8_t *p,
                                                               size_t n)
{
    uint64_t state = crc;

    for (; n >= 8; p += 8, n -= 8) {
        uint64_t word;

        memcpy(&word, p, sizeof(word));
        state = __builtin_ia32_crc32di(state, word);
    }
    crc = (uint32_t)state;
    for (; n > 0; p++, n--)
        crc = __builtin_ia32_crc32qi(crc, *p);
    return crc;
}
#endif

uint32_t crc32c(uint32_t crc, const void *p, size_t n)
{
#ifdef __x86_64__
    if (__builtin_cpu_supports("sse4.2"))
        return ~crc32c_sse42(~crc, p, n);
#endif
    return crc32c_portable(crc, p, n);
}

uint32_t crc32c_portable(uint32_t crc, const void *p, size_t n)
{
    return ~crc32c_table(~crc, p, n);
}

/* Applies the MurmurHash3 finalizer to an asymmetric sum, so that (a, b) and (b, a) differ. */
uint64_t hash_mix(uint64_t a, uint64_t b)
{
    uint64_t h = (a << 29 | a >> 35) * UINT64_C(0x9e3779b185ebca87) +
                 b * UINT64_C(0xc2b2ae3d27d4eb4f) + UINT64_C(0x165667b19e3779f9);

    h = (h ^ h >> 33) * UINT64_C(0xff51afd7ed558ccd);
    h = (h ^ h >> 33) * UINT64_C(0xc4ceb9fe1a85ec53);
    return h ^ h >> 33;
}

/* Returns OpenSSL's SHA-256 implementation. It is cached because looking it up by name takes longer
 * than hashing a short string. The lookup fails only if memory or the provider is missing. */
static const EVP_MD *sha256_method(void)
{
    static EVP_MD *_Atomic cached;
    EVP_MD *method = cached, *none = NULL;

    if (method != NULL)
        return method;
    method = EVP_MD_fetch(NULL, "SHA256", NULL);
    if (!atomic_compare_exchange_strong(&cached, &none, method))
        EVP_MD_free(method); /* Another thread filled the cache first. */
    return cached;
}

void sha256(const void *p, size_t n, uint8_t ret[SHA256_BYTES])
{
    unsigned length = 0;
    int ok = EVP_Digest(n != 0 ? p : "", n, ret, &length, sha256_method(), NULL);

    assert(ok == 1 && length == SHA256_BYTES);
}

void sha256_hex(const void *p, size_t n, char ret[2 * SHA256_BYTES + 1])
{
    uint8_t digest[SHA256_BYTES];

    sha256(p, n, digest);
    hex_text(digest, sizeof(digest), ret);
}

static const unsigned char *bytes_of(struct str s)
{
    return (const unsigned char *)(s.n != 0 ? s.p : "");
}

void hmac_sha256(struct str key, struct str message, uint8_t ret[SHA256_BYTES])
{
    EVP_MAC_CTX *context = hmac_context();
    size_t length = 0;
    bool ok;

    ok = EVP_MAC_init(context, bytes_of(key), key.n, NULL) == 1 &&
         EVP_MAC_update(context, bytes_of(message), message.n) == 1 &&
         EVP_MAC_final(context, ret, &length, SHA256_BYTES) == 1;
    assert(ok && length == SHA256_BYTES);
}

bool hmac_sha1(struct str key, struct str message, uint8_t ret[SHA1_BYTES])
{
    unsigned length = 0;

    assert(key.n <= INT_MAX);
    return HMAC(EVP_sha1(), key.n != 0 ? key.p : "", (int)key.n,
                (const unsigned char *)(message.n != 0 ? message.p : ""), message.n, ret,
                &length) != NULL;
}

uint64_t md5_48(const void *p, size_t n)
{
    uint8_t digest[EVP_MAX_MD_SIZE] = {0};
    unsigned length = 0;
    uint64_t v = 0;

    if (EVP_Digest(n != 0 ? p : "", n, digest, &length, EVP_md5(), NULL) != 1)
        return 0; /* MD5 is disabled in FIPS mode. */
    for (unsigned i = 6; i-- > 0;)
        v = v << 8 | digest[i];
    return v;
}

bool bytes_eq_const_time(const void *a, const void *b, size_t n)
{
    return CRYPTO_memcmp(a, b, n) == 0;
}

uint64_t rendezvous_weight(struct str node, struct str key)
{
    return hash_mix(xxh64(node.p, node.n, 0), xxh64(key.p, key.n, 0));
}
