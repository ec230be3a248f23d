#include "common/io/sys/host_port.h"

#include "common/base/str.h"

#include <errno.h>
#include <string.h>

int address_split(const char *address, struct address_text *ret, struct err *err)
{
    const char *colon = strrchr(address, ':');
    struct str h, p;
    uint64_t number;

    if (colon == NULL)
        return err_set(err, -EINVAL, "missing port in address \"%s\"", address);
    h = (struct str){address, (size_t)(colon - address)};
    p = str_from(colon + 1);
    if (h.n >= 2 && h.p[0] == '[' && h.p[h.n - 1] == ']')
        h = str_sub(h, 1, h.n - 1);
    else if (str_find_char(h, ':') < h.n)
        return err_set(
            err, -EINVAL,
            "invalid address \"%s\": an IPv6 address must be enclosed in square brackets", address);
    if (h.n >= sizeof(ret->host) || p.n > 5 || !str_to_u64(p, &number) || number > 65535)
        return err_set(err, -EINVAL, "invalid address \"%s\": expected host:port", address);
    memcpy(ret->host, h.p, h.n);
    ret->host[h.n] = '\0';
    memcpy(ret->port, p.p, p.n + 1);
    return 0;
}
