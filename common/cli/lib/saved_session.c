#include "common/cli/lib/saved_session.h"

#include "common/base/hash.h"
#include "common/base/json/json_fields.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/files.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#define FILE_BYTES_MAX KIB(64)

bool bearer_is_valid(struct str token)
{
    for (size_t i = 0; i < token.n; i++) {
        if ((unsigned char)token.p[i] <= ' ' || (unsigned char)token.p[i] >= 0x7f)
            return false;
    }
    return token.n > 0;
}

/* ---- URLs ---- */

void saved_session_add_url(struct saved_session *s, struct str url, struct arena *a)
{
    bool needs_tls = s->urls_n > 0 && str_starts(s->urls[0], STR("https://"));

    while (str_ends(url, STR("/")))
        url.n--;
    if ((str_starts(url, STR("https://")) || (!needs_tls && str_starts(url, STR("http://")))) &&
        !str_is_among(url, s->urls, s->urls_n) && s->urls_n < SESSION_URLS_MAX)
        s->urls[s->urls_n++] = arena_str(a, url);
}

bool saved_session_covers(const struct saved_session *s, const char *url)
{
    for (size_t i = 0; i < s->urls_n; i++) {
        size_t n = s->urls[i].n;

        if (str_starts(str_from(url), s->urls[i]) && (url[n] == '\0' || url[n] == '/'))
            return true;
    }
    return false;
}

/* ---- files ---- */

/* Returns NULL if the environment names no home directory. */
static const char *directory_path(struct arena *a)
{
    const char *state = getenv("XDG_STATE_HOME"), *home = getenv("HOME");

    if (state != NULL && state[0] != '\0')
        return arena_fmt(a, "%s/tocsin/sessions", state).p;
    if (home != NULL && home[0] != '\0')
        return arena_fmt(a, "%s/.local/state/tocsin/sessions", home).p;
    return NULL;
}

static const struct saved_session *read_session(const char *path, struct arena *a)
{
    struct saved_session *s = ARENA_NEW(a, struct saved_session);
    struct buf text CLEARED = BUF_EMPTY;
    struct json_object *o = NULL, *urls = NULL;
    struct str token = STR_EMPTY, user = STR_EMPTY;

    *s = (struct saved_session){.path = path};
    if (file_read_regular(path, FILE_BYTES_MAX, &text, NULL) < 0 ||
        json_parse_object(buf_str(&text), &o, NULL) < 0)
        return NULL;
    if (JSON_GET(o, NULL, INTO("token", &token), INTO("user", &user),
                 INTO("expires_ms", &s->expires_wall_ms), INTO_ARRAY("urls", &urls)) == 0) {
        s->token = arena_str(a, token);
        s->user = arena_str(a, user);
        JSON_EACH (urls, it) {
            if (json_object_is_type(it.o, json_type_string))
                saved_session_add_url(s, json_str(it.o), a);
        }
    }
    json_object_put(o);
    return bearer_is_valid(s->token) ? s : NULL;
}

/* A valid login at the URL itself takes precedence over logins at other nodes. */
static int64_t rank(const struct saved_session *s, const char *url)
{
    return str_eq_c(s->urls[0], url) && s->expires_wall_ms > clock_wall_ms() ? INT64_MAX
                                                                             : s->expires_wall_ms;
}

const struct saved_session *saved_session_find(const char *url, struct arena *a)
{
    const char *directory = directory_path(a);
    DIR *d = directory != NULL ? opendir(directory) : NULL;
    const struct saved_session *best = NULL;
    const struct dirent *e;

    if (d == NULL)
        return NULL;
    while ((e = readdir(d)) != NULL) {
        const struct saved_session *s =
            str_ends(str_from(e->d_name), STR(".json"))
                ? read_session(arena_fmt(a, "%s/%s", directory, e->d_name).p, a)
                : NULL;

        if (s != NULL && str_is_among(str_from(url), s->urls, s->urls_n) &&
            (best == NULL || rank(s, url) > rank(best, url)))
            best = s;
    }
    (void)closedir(d);
    return best;
}

int saved_session_write(const struct saved_session *s, struct arena *a, struct err *err)
{
    const char *directory = directory_path(a);
    char name[2 * SHA256_BYTES + 1];
    struct buf text CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &text};

    if (directory == NULL)
        return err_set(err, -ENOENT, "cannot save the session; set HOME or XDG_STATE_HOME");
    json_open_object(&w);
    JSON_PUT(&w, KV("v", 1), KV("user", s->user), KV("token", s->token),
             KV("expires_ms", s->expires_wall_ms));
    json_key_array(&w, "urls");
    for (size_t i = 0; i < s->urls_n; i++)
        json_add_str(&w, s->urls[i]);
    json_close_array(&w);
    json_close_object(&w);
    sha256_hex(s->urls[0].p, s->urls[0].n, name);
    if (dir_make(directory, 0700, err) < 0 ||
        file_write_atomic(arena_fmt(a, "%s/%.32s.json", directory, name).p, buf_str(&text), 0600,
                          err) < 0)
        return err_wrap(err, "cannot save the session");
    return 0;
}

int saved_session_remove(const struct saved_session *s, struct err *err)
{
    if (unlink(s->path) < 0 && errno != ENOENT)
        return err_set(err, -errno, "cannot delete %s: %s", s->path, strerror(errno));
    return 0;
}
