#include "common/cli/lib/redact.h"

#include "common/core/integrations/secret_redaction.h"

struct redact {
    struct redactor secrets;
    bool secret_url;
};

struct redact *redact_new(const struct receiver_integration *to, const struct secret_files *files,
                          struct arena *a)
{
    struct redact *r = ARENA_NEW(a, struct redact);

    r->secrets = (struct redactor){.arena = a};
    r->secret_url = secrets_collect(&r->secrets, to->integration, to->config, files, false);
    return r;
}

struct str redact_text(const struct redact *r, struct str text, struct arena *a)
{
    return redactor_apply(&r->secrets, text, a);
}

struct str redact_url(const struct redact *r, struct str url, struct arena *a)
{
    size_t slashes = str_contains(url, STR("://")) ? str_find_char(url, ':') + 3 : 0;
    size_t host = slashes + str_find_char(str_sub(url, slashes, url.n), '/');
    struct str origin = str_sub(url, 0, host);

    if (!r->secret_url)
        return redact_text(r, url, a);
    if (str_contains(origin, STR("@")))
        return STR("<secret>");
    return arena_fmt(a, STR_FMT "/<secret>", STR_ARG(origin));
}
