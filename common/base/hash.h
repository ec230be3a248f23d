/* Hash functions, checksums and HMACs. Most of them are here because an external format requires
 * that exact algorithm. */
#pragma once

#include "common/base/str.h"

#define FNV1A_64_BASIS UINT64_C(0xcbf29ce484222325)

uint64_t fnv1a_64(uint64_t state, const void *p,
                  size_t n); /* Computes FNV-1a, which Prometheus uses for label fingerprints. */
uint64_t str_hash(struct str s); /* Computes the FNV-1a hash of one string. */
/* Computes the FNV-1a hashes of four strings, each starting from FNV1A_64_BASIS. This takes about
 * as long as hashing one string, because the CPU can overlap the four chains of multiplications. */
void fnv1a_64_of_four(const struct str v[4], uint64_t ret[4]);
/* Computes xxHash64, which Alertmanager uses in its notification log. */
uint64_t xxh64(const void *p, size_t n, uint64_t seed);
/* Computes CRC-32C (Castagnoli), which protects database rows. Pass 0 as `crc` at first, and the
 * previous result to continue. */
uint32_t crc32c(uint32_t crc, const void *p, size_t n);
uint32_t crc32c_portable(uint32_t crc, const void *p,
                         size_t n); /* Computes CRC-32C without the CPU's CRC instruction. */
/* Combines two hashes for use in hash tables. The result depends on the order of the arguments. */
uint64_t hash_mix(uint64_t a, uint64_t b);

#define SHA256_BYTES 32
void sha256(const void *p, size_t n, uint8_t ret[SHA256_BYTES]);
void sha256_hex(const void *p, size_t n, char ret[2 * SHA256_BYTES + 1]);
#define SHA1_BYTES 20
/* Computes HMAC-SHA1, for external services that sign with it. Returns false if OpenSSL is
 * configured to disallow SHA-1. */
MUST_CHECK bool hmac_sha1(struct str key, struct str message, uint8_t ret[SHA1_BYTES]);
void hmac_sha256(struct str key, struct str message, uint8_t ret[SHA256_BYTES]);
/* Returns the first 6 bytes of the MD5 digest as a little-endian number, which is how Alertmanager
 * hashes its configuration. Do not use it for secrets. Returns 0 if OpenSSL disallows MD5. */
uint64_t md5_48(const void *p, size_t n);
bool bytes_eq_const_time(const void *a, const void *b, size_t n);

/* Returns the weight for rendezvous hashing (Thaler & Ravishankar 1998). The node with the highest
 * weight for a key owns that key. */
uint64_t rendezvous_weight(struct str node, struct str key);
