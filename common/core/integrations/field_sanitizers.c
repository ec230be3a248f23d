#include "common/core/integrations/field_sanitizers.h"

#include "common/base/text/search.h"
#include "common/base/utf8.h"
#include "common/core/schema/scalar.h"

struct str required_text(struct message *m, const char *name, struct str text)
{
    struct str ret = service_text(m, name, text);

    if (m->failed < 0 || unicode_trim(ret).n > 0)
        return ret;
    return service_text(m, name, STR("{{ template \"__subject\" . }}"));
}

struct str required_url(struct str url)
{
    return config_check_url(url, NULL) == 0 ? url : STR_EMPTY;
}

struct str required_https(struct str url)
{
    return str_starts_nocase(url, STR("https://")) ? required_url(url) : STR_EMPTY;
}

struct str required_line(struct str text, struct arena *a)
{
    char *p = arena_alloc(a, text.n + 1);

    for (size_t i = 0; i < text.n; i++)
        p[i] = (char)((text.p[i] >= 0 && text.p[i] < ' ') || text.p[i] == 0x7f ? ' ' : text.p[i]);
    return unicode_trim((struct str){p, text.n}).n > 0 ? (struct str){p, text.n} : STR_EMPTY;
}

struct str required_utf8(struct str text, struct arena *a)
{
    struct buf b = BUF_EMPTY;

    if (utf8_valid(text))
        return text;
    utf8_add_repaired(&b, text);
    return buf_take(&b, a);
}
