#include "common/core/mute/global_silence_copy.h"

#include "common/base/hash.h"
#include "common/base/vec.h"
#include "common/core/model/site_label.h"

void silence_copy_id(struct str silence, const struct matchers *set, char ret[37])
{
    char hex[2 * SHA256_BYTES + 1];
    struct buf b CLEARED = BUF_EMPTY;

    buf_add_str(&b, silence);
    matchers_add_text(&b, set);
    sha256_hex(b.p, b.n, hex);
    /* Format as a version 8 UUID, which RFC 9562 reserves for custom contents. */
    (void)snprintf(ret, 37, "%.8s-%.4s-8%.3s-8%.3s-%.12s", hex, hex + 8, hex + 12, hex + 15,
                   hex + 18);
}

void silence_exported_copy_id(struct str copy, char ret[37])
{
    silence_copy_id(copy, &(struct matchers){0}, ret);
}

bool silence_is_copy_id(struct str id)
{
    return id.n == 36 && id.p[14] == '8';
}

/* ---- translation ---- */

struct translation {
    struct str site;
    const struct hub_sites *hub;
    struct arena *arena;
    struct err *err;
    int result;
};

static void add_matcher(struct translation *t, struct matchers *to, enum matcher_op op,
                        struct str name, struct str value)
{
    struct matcher m;

    if (t->result == 0 && matcher_make(op, name, value, t->arena, &m, t->err) == 0)
        matchers_add(to, m, t->arena);
    else
        t->result = -EINVAL;
}

static bool accepts_site(const struct matchers *on_site, struct str site)
{
    const struct label l = {STR_INIT(SITE_LABEL), site};

    return matchers_match(on_site, (struct labels){&l, 1});
}

/* Selects the hub's sites that `on_site` accepts. Every unlisted value belongs to the hub, so the
 * other sites are excluded instead if the hub is accepted. Returns false if no site is. */
static bool select_sites(struct translation *t, const struct matchers *on_site, struct matchers *to)
{
    bool has_hub = accepts_site(on_site, t->site);
    struct buf names CLEARED = BUF_EMPTY;
    size_t n = 0;

    /* A site's name has no characters that are special in a regex. */
    for (size_t i = 0; i < t->hub->sites_n; i++) {
        if (accepts_site(on_site, t->hub->sites[i]) != has_hub)
            buf_add_fmt(&names, "%s" STR_FMT, n++ > 0 ? "|" : "", STR_ARG(t->hub->sites[i]));
    }
    if (n == 1)
        add_matcher(t, to, has_hub ? MATCH_NE : MATCH_EQ, t->hub->label,
                    arena_str(t->arena, buf_str(&names)));
    else if (n > 1)
        add_matcher(t, to, has_hub ? MATCH_NRE : MATCH_RE, t->hub->label,
                    arena_str(t->arena, buf_str(&names)));
    return has_hub || n > 0;
}

static void translate_site(struct translation *t, const struct matchers *set, struct matchers *to)
{
    struct matchers on_site = {0};

    VEC_EACH (set, const struct matcher, m)
        add_matcher(t, str_eq_c(m->name, SITE_LABEL) ? &on_site : to, m->op, m->name, m->value);
    if (!select_sites(t, &on_site, to)) {
        matchers_clear(to);
        *to = (struct matchers){0};
    } else if (matchers_match(to, (struct labels){0})) {
        add_matcher(t, to, MATCH_RE, STR("alertname"), STR(".+"));
    }
    matchers_clear(&on_site);
}

/* Returns a regex for the values of an alert's own `site` label that may not be exported. */
static struct str own_sites(const struct translation *t)
{
    struct buf b = BUF_EMPTY;

    buf_add_fmt(&b, "|" STR_FMT, STR_ARG(t->site));
    for (size_t i = 0; i < t->hub->sites_n; i++)
        buf_add_fmt(&b, "|" STR_FMT, STR_ARG(t->hub->sites[i]));
    return buf_take(&b, t->arena);
}

static void translate_exported(struct translation *t, struct silence_copy_sets *sets)
{
    /* Matchers cannot compare an alert's `site` label with the hub's other label. */
    bool is_exact = t->hub->sites_n == 0 || str_eq_c(t->hub->label, SITE_LABEL);
    bool uses_label = false, accepts_absence = false;

    VEC_EACH (&sets->first, const struct matcher, m) {
        uses_label |= str_eq_c(m->name, EXPORTED_SITE_LABEL);
        accepts_absence |=
            label_is_exported_site(m->name) && matcher_matches(m, (struct labels){0});
    }
    if (!uses_label && !accepts_absence)
        return;
    VEC_EACH (&sets->first, const struct matcher, m)
        add_matcher(t, &sets->second, m->op,
                    str_eq_c(m->name, EXPORTED_SITE_LABEL) ? STR(SITE_LABEL) : m->name, m->value);
    add_matcher(t, &sets->second, MATCH_NRE, STR(SITE_LABEL), own_sites(t));
    add_matcher(t, &sets->second, MATCH_EQ, STR(EXPORTED_SITE_LABEL), STR_EMPTY);
    /* At the edge, the label is also absent from the alerts that will get it. */
    if (accepts_absence)
        add_matcher(t, &sets->first, MATCH_RE, STR(SITE_LABEL),
                    is_exact ? own_sites(t) : STR_EMPTY);
}

int silence_copy_translate(const struct matchers *set, struct str site, const struct hub_sites *hub,
                           struct arena *a, struct silence_copy_sets *ret, struct err *err)
{
    struct translation t = {.site = site, .hub = hub, .arena = a, .err = err};

    *ret = (struct silence_copy_sets){.first.n = 0};
    translate_site(&t, set, &ret->first);
    translate_exported(&t, ret);
    return t.result;
}
