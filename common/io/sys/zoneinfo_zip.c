#include "common/io/sys/zoneinfo_zip.h"

/* Record sizes and signatures from PKWARE's APPNOTE.TXT, section 4.3. All numbers are
 * little-endian. */
#define END_BYTES 22
#define END_MAGIC 0x06054b50
#define ENTRY_BYTES 46
#define ENTRY_MAGIC 0x02014b50
#define LOCAL_BYTES 30
#define LOCAL_MAGIC 0x04034b50

/* Reads a little-endian integer. Returns 0 if it is out of bounds, which never matches a
 * signature. */
static size_t read_le(struct str s, size_t at, size_t bytes)
{
    size_t n = 0;

    if (at > s.n || s.n - at < bytes)
        return 0;
    while (bytes-- > 0)
        n = n << 8 | (unsigned char)s.p[at + bytes];
    return n;
}

static bool read_member(struct str archive, size_t at, size_t size, struct str *ret)
{
    size_t from = at + LOCAL_BYTES + read_le(archive, at + 26, 2) + read_le(archive, at + 28, 2);

    if (read_le(archive, at, 4) != LOCAL_MAGIC || from > archive.n || archive.n - from < size)
        return false;
    *ret = str_sub(archive, from, from + size);
    return true;
}

bool zoneinfo_zip_find(struct str archive, struct str name, struct str *ret)
{
    size_t end = archive.n >= END_BYTES ? archive.n - END_BYTES : archive.n;
    size_t at = read_le(archive, end + 16, 4);

    if (read_le(archive, end, 4) != END_MAGIC)
        return false;
    for (size_t left = read_le(archive, end + 10, 2); left > 0; left--) {
        size_t name_n = read_le(archive, at + 28, 2), method = read_le(archive, at + 10, 2);

        if (read_le(archive, at, 4) != ENTRY_MAGIC)
            return false;
        if (str_eq(str_sub(archive, at + ENTRY_BYTES, at + ENTRY_BYTES + name_n), name))
            return method == 0 && read_member(archive, read_le(archive, at + 42, 4),
                                              read_le(archive, at + 24, 4), ret);
        at += ENTRY_BYTES + name_n + read_le(archive, at + 30, 2) + read_le(archive, at + 32, 2);
    }
    return false;
}
