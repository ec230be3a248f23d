/* Implements the ustar format for regular files only. Each member has a 512-byte header with its
 * name, size, time and a header checksum, followed by its content padded with zeros. Two blocks of
 * zeros end the archive. See POSIX.1-2017, pax, "ustar Interchange Format". */
#include "common/io/sys/checksummed_tar.h"

#include "common/base/buf.h"
#include "common/io/sys/clock_and_entropy.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define BLOCK 512
#define CHUNK_BYTES MIB(1) /* Must be a multiple of BLOCK. */
#define SUMS "SHA256SUMS"
#define SUM_CHARS 64
#define SUMS_BYTES_MAX ((size_t)BUNDLE_MEMBERS_MAX * (SUM_CHARS + 2 + BUNDLE_NAME_MAX + 1))

struct tar_header {
    char name[100], mode[8], uid[8], gid[8], size[12], time[12], sum[8], type, link[100], magic[6],
        version[2], user[32], group[32], major[8], minor[8], prefix[155], rest[12];
};
_Static_assert(sizeof(struct tar_header) == BLOCK, "a tar header is one block");

struct bundle {
    FILE *file;
    char *path;
    struct buf sums; /* Content of SHA256SUMS, with one line per member processed so far. */
    size_t members;
    EVP_MD_CTX *digest;
    char *chunk;
};

static int fail(const struct bundle *b, int code, const char *what, struct err *err)
{
    return err_set(err, code, "%s: %s: %s", b->path, what, strerror(-code));
}

static int corrupt_error(const struct bundle *b, const char *what, struct err *err)
{
    return err_set(err, -EBADMSG, "%s: %s", b->path, what);
}

static struct bundle *bundle_alloc(const char *path, FILE *file)
{
    struct bundle *b = xcalloc(1, sizeof(*b));

    *b = (struct bundle){.file = file,
                         .path = xstrdup(path),
                         .sums = BUF_UP_TO(SUMS_BYTES_MAX),
                         .digest = EVP_MD_CTX_new(),
                         .chunk = xmalloc(CHUNK_BYTES)};
    if (b->digest == NULL)
        abort(); /* Out of memory. */
    return b;
}

void bundle_free(struct bundle *b)
{
    if (b == NULL)
        return;
    if (b->file != NULL)
        (void)fclose(b->file);
    EVP_MD_CTX_free(b->digest);
    buf_clear(&b->sums);
    free(b->chunk);
    free(b->path);
    free(b);
}

/* ---- Member checksums ---- */

static void digest_begin(struct bundle *b)
{
    if (EVP_DigestInit_ex(b->digest, EVP_sha256(), NULL) != 1)
        abort(); /* This fails only if libcrypto lacks SHA-256, never because of input. */
}

static void digest_add(struct bundle *b, const void *p, size_t n)
{
    if (EVP_DigestUpdate(b->digest, p, n) != 1)
        abort();
}

/* Finishes the member's checksum and appends it to b->sums in sha256sum format. */
static void digest_end(struct bundle *b, const char *name)
{
    unsigned char sum[EVP_MAX_MD_SIZE];
    unsigned n = 0;

    if (EVP_DigestFinal_ex(b->digest, sum, &n) != 1)
        abort();
    for (unsigned i = 0; i < n; i++)
        buf_add_fmt(&b->sums, "%02x", sum[i]);
    buf_add_fmt(&b->sums, "  %s\n", name);
    b->members++;
}

/* ---- Tar headers ---- */

static bool is_valid_name(const char *name)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
    size_t n = strspn(name, allowed);

    return n > 0 && n <= BUNDLE_NAME_MAX && name[n] == '\0' && name[0] != '.';
}

static unsigned header_checksum(const struct tar_header *h)
{
    const unsigned char *p = (const unsigned char *)h;
    unsigned sum = 0;

    for (size_t i = 0; i < BLOCK; i++)
        sum += i >= offsetof(struct tar_header, sum) &&
                       i < offsetof(struct tar_header, sum) + sizeof(h->sum)
                   ? ' '
                   : p[i];
    return sum;
}

static int write_header(struct bundle *b, const char *name, int64_t size, int64_t time_s,
                        struct err *err)
{
    struct tar_header h = {.type = '0', .magic = "ustar", .version = {'0', '0'}};

    if (!is_valid_name(name) || b->members >= BUNDLE_MEMBERS_MAX)
        return err_set(
            err, -EINVAL,
            "%s: cannot add \"%s\" because its name is invalid or the archive has too many files",
            b->path, name);
    if (size >= (int64_t)1 << 33) /* The size field has 11 octal digits. */
        return err_set(err, -EFBIG, "%s: cannot add %s because it is 8 GiB or larger", b->path,
                       name);
    (void)snprintf(h.name, sizeof(h.name), "%s", name);
    (void)snprintf(h.mode, sizeof(h.mode), "%07o", 0600U);
    (void)snprintf(h.uid, sizeof(h.uid), "%07o", 0U);
    (void)snprintf(h.gid, sizeof(h.gid), "%07o", 0U);
    (void)snprintf(h.size, sizeof(h.size), "%011llo", (unsigned long long)size);
    (void)snprintf(h.time, sizeof(h.time), "%011llo", (unsigned long long)max_i64(time_s, 0));
    (void)snprintf(h.sum, sizeof(h.sum), "%06o", header_checksum(&h));
    h.sum[7] = ' ';
    errno = EIO;
    return fwrite(&h, BLOCK, 1, b->file) == 1 ? 0 : fail(b, -errno, "write", err);
}

static int write_bytes(struct bundle *b, const void *p, size_t n, struct err *err)
{
    errno = EIO;
    return n == 0 || fwrite(p, n, 1, b->file) == 1 ? 0 : fail(b, -errno, "write", err);
}

static int write_padding(struct bundle *b, int64_t size, struct err *err)
{
    static const char zeros[BLOCK];

    return write_bytes(b, zeros, (size_t)(BLOCK - size % BLOCK) % BLOCK, err);
}

/* ---- Writing ---- */

int bundle_new(const char *path, struct bundle **ret, struct err *err)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    FILE *file = fd >= 0 ? fdopen(fd, "w") : NULL;

    if (file == NULL) {
        int code = -errno;

        if (fd >= 0)
            close(fd);
        return err_set(err, code, "%s: %s", path, strerror(-code));
    }
    *ret = bundle_alloc(path, file);
    return 0;
}

static int add_text(struct bundle *b, const char *name, struct str text, struct err *err)
{
    int rc = write_header(b, name, (int64_t)text.n, clock_wall_ms() / MS_PER_S, err);

    if (rc == 0)
        rc = write_bytes(b, text.p, text.n, err);
    return rc == 0 ? write_padding(b, (int64_t)text.n, err) : rc;
}

int bundle_add_text(struct bundle *b, const char *name, struct str text, struct err *err)
{
    int rc = add_text(b, name, text, err);

    if (rc < 0)
        return rc;
    digest_begin(b);
    digest_add(b, text.p, text.n);
    digest_end(b, name);
    return 0;
}

static int add_content(struct bundle *b, FILE *from, const char *path, int64_t size,
                       struct err *err)
{
    for (int64_t left = size; left > 0;) {
        size_t n = (size_t)min_i64(left, CHUNK_BYTES);

        errno = EIO;
        if (fread(b->chunk, 1, n, from) != n)
            return err_set(err, -errno,
                           "%s could not be read, or changed while it was being archived: %s", path,
                           strerror(errno));
        digest_add(b, b->chunk, n);
        if (write_bytes(b, b->chunk, n, err) < 0)
            return -EIO;
        left -= (int64_t)n;
    }
    return write_padding(b, size, err);
}

int bundle_add_file(struct bundle *b, const char *name, const char *path, struct err *err)
{
    FILE *from = fopen(path, "re");
    struct stat st;
    int rc;

    if (from == NULL || fstat(fileno(from), &st) < 0) {
        rc = err_set(err, -errno, "%s: %s", path, strerror(errno));
        if (from != NULL)
            (void)fclose(from);
        return rc;
    }
    rc = write_header(b, name, st.st_size, st.st_mtim.tv_sec, err);
    digest_begin(b);
    if (rc == 0)
        rc = add_content(b, from, path, st.st_size, err);
    if (rc == 0)
        digest_end(b, name);
    (void)fclose(from);
    return rc;
}

int bundle_finish(struct bundle *b, struct err *err)
{
    static const char end[2 * BLOCK];
    int rc = add_text(b, SUMS, buf_str(&b->sums), err);

    if (rc == 0)
        rc = write_bytes(b, end, sizeof(end), err);
    if (rc == 0 && (fflush(b->file) != 0 || fsync(fileno(b->file)) < 0))
        rc = fail(b, -errno, "write", err);
    return rc;
}

/* ---- Reading ---- */

static bool read_octal(const char *p, size_t n, int64_t *ret)
{
    int64_t v = 0;

    for (size_t i = 0; i + 1 < n; i++) {
        if (p[i] < '0' || p[i] > '7')
            return false;
        v = v * 8 + (p[i] - '0');
    }
    *ret = v;
    return p[n - 1] == '\0';
}

/* Reads a member header. Returns 1 on success, 0 at the end of the archive, or a negative errno.
 * Accepts only the kind of header that write_header writes. */
static int read_header(struct bundle *b, char ret_name[BUNDLE_NAME_MAX + 1], int64_t *ret_size,
                       struct err *err)
{
    static const struct tar_header zeros;
    char sum[sizeof(zeros.sum)];
    struct tar_header h;

    if (fread(&h, BLOCK, 1, b->file) != 1)
        return corrupt_error(b, "the archive is truncated", err);
    if (memcmp(&h, &zeros, BLOCK) == 0)
        return 0;
    (void)snprintf(sum, sizeof(sum), "%06o", header_checksum(&h));
    sum[7] = ' ';
    if (memcmp(h.magic, "ustar", sizeof(h.magic)) != 0)
        return corrupt_error(b, "not a tocsin backup", err);
    if (memcmp(sum, h.sum, sizeof(sum)) != 0 || h.type != '0' ||
        !read_octal(h.size, sizeof(h.size), ret_size) || h.name[BUNDLE_NAME_MAX] != '\0' ||
        !is_valid_name(h.name) || b->members > BUNDLE_MEMBERS_MAX)
        return corrupt_error(b, "the archive is corrupt", err);
    memcpy(ret_name, h.name, BUNDLE_NAME_MAX + 1);
    return 1;
}

static int extract_content(struct bundle *b, int64_t size, FILE *to, const char *name,
                           struct err *err)
{
    size_t padding = (size_t)(BLOCK - size % BLOCK) % BLOCK;

    for (int64_t left = size; left > 0;) {
        size_t n = (size_t)min_i64(left, CHUNK_BYTES);

        if (fread(b->chunk, 1, n, b->file) != n)
            return corrupt_error(b, "the archive is truncated", err);
        digest_add(b, b->chunk, n);
        errno = EIO;
        if (fwrite(b->chunk, 1, n, to) != n)
            return err_set(err, -errno, "cannot extract %s: %s", name, strerror(errno));
        left -= (int64_t)n;
    }
    if (fread(b->chunk, 1, padding, b->file) != padding)
        return corrupt_error(b, "the archive is truncated", err);
    for (size_t i = 0; i < padding; i++) {
        if (b->chunk[i] != '\0')
            return corrupt_error(b, "the archive is corrupt", err);
    }
    return 0;
}

static int unpack_member(struct bundle *b, const char *directory, const char *name, int64_t size,
                         struct err *err)
{
    struct buf path CLEARED = BUF_EMPTY;
    FILE *to = NULL;
    int fd, rc;

    buf_add_fmt(&path, "%s/%s", directory, name);
    fd = open(path.p, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd >= 0)
        to = fdopen(fd, "w");
    if (to == NULL) {
        rc = err_set(err, -errno, "%s: %s", path.p, strerror(errno));
        if (fd >= 0)
            close(fd);
        return rc;
    }
    digest_begin(b);
    rc = extract_content(b, size, to, path.p, err);
    if (rc == 0 && (fflush(to) != 0 || fsync(fileno(to)) < 0))
        rc = err_set(err, -errno, "%s: %s", path.p, strerror(errno));
    (void)fclose(to);
    if (rc == 0)
        digest_end(b, name);
    return rc;
}

/* Reads the SHA256SUMS member and checks that it matches the preceding members and that the archive
 * ends after it. */
static int check_sums(struct bundle *b, int64_t size, struct err *err)
{
    char name[BUNDLE_NAME_MAX + 1];
    size_t blocks = (size_t)(size + BLOCK - 1) / BLOCK * BLOCK;
    int rc;

    if ((size_t)size != b->sums.n || fread(b->chunk, 1, blocks, b->file) != blocks ||
        memcmp(b->chunk, b->sums.p, b->sums.n) != 0)
        return corrupt_error(b, "the archive is corrupt (checksum mismatch)", err);
    for (size_t i = (size_t)size; i < blocks; i++) {
        if (b->chunk[i] != '\0')
            return corrupt_error(b, "the archive is corrupt", err);
    }
    for (int i = 0; i < 2; i++) {
        rc = read_header(b, name, &size, err);
        if (rc != 0)
            return rc < 0 ? rc : corrupt_error(b, "the archive is corrupt", err);
    }
    return fgetc(b->file) == EOF
               ? 0
               : corrupt_error(b, "unexpected data after the end of the archive", err);
}

int bundle_unpack(const char *path, const char *directory, struct err *err)
{
    FILE *file = fopen(path, "re");
    char name[BUNDLE_NAME_MAX + 1] = "";
    struct bundle *b;
    int64_t size = 0;
    int rc;

    if (file == NULL)
        return err_set(err, -errno, "%s: %s", path, strerror(errno));
    b = bundle_alloc(path, file);
    while ((rc = read_header(b, name, &size, err)) > 0 && strcmp(name, SUMS) != 0) {
        rc = unpack_member(b, directory, name, size, err);
        if (rc < 0)
            break;
    }
    if (rc == 0)
        rc = corrupt_error(b, "the archive has no checksums", err);
    else if (rc > 0)
        rc = check_sums(b, size, err);
    bundle_free(b);
    return rc;
}
