#include "common/core/web/assets.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/hash.h"
#include "common/core/api/etag.h"

#define TYPE_html "text/html; charset=utf-8"
#define TYPE_css "text/css; charset=utf-8"
#define TYPE_js "text/javascript; charset=utf-8"
#define TYPE_txt "text/plain; charset=utf-8"
#define TYPE_svg "image/svg+xml"
#define TYPE_png "image/png"
#define TYPE_webmanifest "application/manifest+json"

/* CMakeLists.txt generates this file. It embeds each web file as the NUL-terminated array
 * web_STEM_EXTENSION, and defines WEB_FILES(X), which calls X(stem, extension) for each. */
/* ccache notices a change to an embedded file only because this comment mentions __TIME__. */
#include <web_files.inc>

#define ASSET(path, stem, extension) \
    {path, TYPE_##extension, (const char *)web_##stem##_##extension, \
     (const char *)web_##stem##_##extension + sizeof(web_##stem##_##extension) - 1}
#define WEB_FILE(stem, extension) ASSET("/web/" #stem "." #extension, stem, extension),

static const struct web_asset {
    const char *path, *type, *begin, *end;
} assets[] = {ASSET("/", index, html),
              /* Google Calendar only fetches calendars from servers that have a robots.txt. */
              ASSET("/robots.txt", robots, txt), WEB_FILES(WEB_FILE)};

static const struct web_asset edge_assets[] = {ASSET("/", index, html),
                                               ASSET("/web/tier.js", edge, js)};

static const struct web_asset *find(const struct web_asset *v, size_t n, struct str path)
{
    for (size_t i = 0; i < n; i++) {
        if (str_eq_c(path, v[i].path))
            return &v[i];
    }
    return NULL;
}

const struct web_asset *web_asset_find(struct str path)
{
    return find(assets, ARRAY_SIZE(assets), path);
}

const struct web_asset *web_asset_find_edge(struct str path)
{
    const struct web_asset *asset = find(edge_assets, ARRAY_SIZE(edge_assets), path);

    return asset != NULL ? asset : web_asset_find(path);
}

const char *web_inline_source(struct arena *a, struct str content)
{
    uint8_t hash[SHA256_BYTES];
    struct buf b CLEARED = BUF_EMPTY;

    sha256(content.p, content.n, hash);
    base64_add(&b, (struct str){(const char *)hash, sizeof(hash)}, false);
    return arena_fmt(a, "'sha256-%s'", b.p).p;
}

static struct str content_of(const struct web_asset *asset)
{
    return (struct str){asset->begin, (size_t)(asset->end - asset->begin)};
}

/* The hash is in the query, so that the URL also works at a node of another release. */
static struct str version_query(const struct web_asset *asset, struct arena *a)
{
    return arena_fmt(a, "v=%08x", (uint32_t)xxh64(asset->begin, content_of(asset).n, 0));
}

/* Adds a hash to each link to a file, and fills in the import map, which does the same for the
 * modules. Returns the sources for the inline scripts in *ret_sources. */
static struct str render_index(const struct web_asset *index, struct arena *a,
                               struct str *ret_sources)
{
    const struct web_asset *(*lookup)(struct str) =
        index == edge_assets ? web_asset_find_edge : web_asset_find;
    struct buf b = BUF_EMPTY;
    const char *p;

    for (p = index->begin; p < index->end; p++) {
        if (strncmp(p, "\"web/", 5) == 0) {
            struct str path = arena_fmt(a, "/%.*s", (int)strcspn(p + 1, "\""), p + 1);

            buf_add_fmt(&b, "\"%s?%s", path.p + 1, version_query(lookup(path), a).p);
            p += path.n - 1;
        } else if (strncmp(p, "{}}</script>", 12) == 0) {
            for (size_t i = 0, n = 0; i < ARRAY_SIZE(assets); i++) {
                const char *path = assets[i].path;

                if (strcmp(assets[i].type, TYPE_js) == 0)
                    buf_add_fmt(&b, "%c\".%s\":\".%s?%s\"", n++ == 0 ? '{' : ',', path, path,
                                version_query(lookup(str_from(path)), a).p);
            }
        } else {
            buf_add_char(&b, *p);
        }
    }
    for (p = b.p; (p = strstr(p, "<script")) != NULL;) {
        p = strchr(p, '>') + 1;
        if (*p != '<')
            *ret_sources = arena_fmt(
                a, "%s %s", ret_sources->p,
                web_inline_source(a, (struct str){p, (size_t)(strstr(p, "</script>") - p)}));
    }
    return buf_take(&b, a);
}

void web_asset_reply(const struct web_asset *asset, const struct engine_request *r, struct out *out)
{
    struct arena *a = out_arena(out);
    bool is_index = strcmp(asset->path, "/") == 0;
    struct str sources = STR_EMPTY;
    struct str body = is_index ? render_index(asset, a, &sources) : content_of(asset);
    /* The tag is weak, because the body may be compressed. */
    struct str tag = arena_fmt(a, "W/\"%016lx\"", xxh64(body.p, body.n, 0));
    bool not_modified = etag_matches(r, tag);
    bool is_versioned = !is_index && str_eq(r->query, version_query(asset, a));

    out_reply(
        out,
        &(struct engine_reply){
            .request_id = r->id,
            .status = not_modified ? 304 : 200,
            .content_type = asset->type,
            .headers = {{"Cache-Control",
                         is_versioned ? STR("max-age=31536000, immutable") : STR("no-cache")},
                        {"ETag", tag},
                        {"Content-Security-Policy",
                         arena_fmt(a,
                                   "default-src 'none'; script-src 'self'%s; style-src 'self'; "
                                   "img-src 'self'; manifest-src 'self'; connect-src 'self'; "
                                   "base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
                                   sources.p)},
                        {"X-Content-Type-Options", STR("nosniff")},
                        {"Referrer-Policy", STR("no-referrer")}},
            .body = not_modified ? STR_EMPTY : body,
            .compress = strcmp(asset->type, TYPE_png) != 0});
}
