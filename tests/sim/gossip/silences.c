#include "tests/sim/gossip/silences.h"

#include "common/base/json/json.h"
#include "common/base/text/time_text.h"
#include "common/base/vec.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

static void copy(char *ret, size_t size, struct str s)
{
    assert(s.n < size);
    memcpy(ret, s.p, s.n);
    ret[s.n] = '\0';
}

static struct str get_str(struct json_object *o, const char *key)
{
    struct str s = STR_EMPTY;
    struct err err;

    if (o == NULL || json_get_str(o, key, &s, &err) < 0)
        abort();
    return s;
}

static struct json_object *parse(const struct buf *b)
{
    struct json_object *o = NULL;
    struct err err;

    if (json_parse(buf_str(b), (struct json_opt){0}, &o, &err) < 0)
        abort();
    return o;
}

int silences_put(struct gossip_sim *m, size_t node, char id[40], const char *comment,
                 int64_t starts_wall_ms, int64_t for_ms)
{
    int64_t now = gossip_sim_wall_ms(m, node);
    int64_t starts = starts_wall_ms != WALL_ABSENT ? starts_wall_ms : now;
    struct json_writer w;
    struct buf body, answer;
    int status;

    buf_init(&body, 0);
    buf_init(&answer, 0);
    json_writer_init(&w, &body);
    json_open_object(&w);
    if (id[0] != '\0')
        json_put_str(&w, "id", str_from(id));
    json_put_raw(&w, "matchers",
                 STR("[{\"name\":\"alertname\",\"value\":\"DiskFull\",\"isRegex\":false},"
                     "{\"name\":\"instance\",\"value\":\"db-[0-9]+\",\"isRegex\":true}]"));
    json_put_time(&w, "startsAt", starts);
    json_put_time(&w, "endsAt", max_i64(now, starts) + for_ms);
    json_put_str(&w, "createdBy", STR("somebody@example.com"));
    json_put_str(&w, "comment", str_from(comment));
    json_close_object(&w);
    status = gossip_sim_request(m, node, "POST", "/api/v2/silences", body.p, &answer);
    if (status == 200) {
        struct json_object *o = parse(&answer);

        copy(id, 40, get_str(o, "silenceID"));
        json_object_put(o);
    }
    buf_clear(&body);
    buf_clear(&answer);
    return status;
}

int silences_end(struct gossip_sim *m, size_t node, const char *id)
{
    char path[80];

    (void)snprintf(path, sizeof(path), "/api/v2/silence/%s", id);
    return gossip_sim_request(m, node, "DELETE", path, "", NULL);
}

static int64_t get_time(struct json_object *o, const char *key)
{
    int64_t ms;
    struct err err;

    if (time_parse(get_str(o, key), &ms, &err) < 0)
        abort();
    return ms;
}

static struct silence_version parse_version(struct json_object *o)
{
    struct silence_version s = {.starts_wall_ms = get_time(o, "startsAt"),
                                .ends_wall_ms = get_time(o, "endsAt"),
                                .updated_wall_ms = get_time(o, "updatedAt")};
    struct json_object *status = NULL;
    struct err err;

    if (json_get_object(o, "status", &status, &err) < 0)
        abort();
    s.expired = str_eq_c(get_str(status, "state"), "expired");
    copy(s.id, sizeof(s.id), get_str(o, "id"));
    copy(s.comment, sizeof(s.comment), get_str(o, "comment"));
    return s;
}

bool silences_find(struct gossip_sim *m, size_t node, const char *id, struct silence_version *ret)
{
    struct buf answer;
    char path[80];
    int status;

    buf_init(&answer, 0);
    (void)snprintf(path, sizeof(path), "/api/v2/silence/%s", id);
    status = gossip_sim_request(m, node, "GET", path, "", &answer);
    if (status == 200 && ret != NULL) {
        struct json_object *o = parse(&answer);

        *ret = parse_version(o);
        json_object_put(o);
    }
    buf_clear(&answer);
    return status == 200;
}

size_t silences_active(struct gossip_sim *m, size_t node)
{
    static const char line[] = "\nalertmanager_silences{state=\"active\"} ";
    const char *at;
    uint64_t n = 0;
    struct buf b;

    buf_init(&b, 0);
    (void)gossip_sim_request(m, node, "GET", "/metrics", "", &b);
    at = strstr(b.p, line);
    if (at != NULL)
        n = strtoull(at + sizeof(line) - 1, NULL, 10);
    buf_clear(&b);
    return (size_t)n;
}

static int by_id(const void *a, const void *b)
{
    return strcmp(((const struct silence_version *)a)->id, ((const struct silence_version *)b)->id);
}

void silences_read(struct gossip_sim *m, size_t node, struct view *ret)
{
    struct json_object *all;
    struct buf b;

    buf_init(&b, 0);
    if (gossip_sim_request(m, node, "GET", "/api/v2/silences", "", &b) != 200)
        abort();
    all = parse(&b);
    buf_clear(&b);
    ret->n = 0;
    for (size_t i = 0; i < json_object_array_length(all); i++)
        *VEC_PUSH(ret) = parse_version(json_object_array_get_idx(all, i));
    if (ret->n > 0)
        qsort(ret->v, ret->n, sizeof(ret->v[0]), by_id);
    json_object_put(all);
}

const struct silence_version *view_find(const struct view *view, const char *id)
{
    struct silence_version key;

    copy(key.id, sizeof(key.id), str_from(id));
    return view->n > 0 ? bsearch(&key, view->v, view->n, sizeof(key), by_id) : NULL;
}

void view_clear(struct view *view)
{
    VEC_CLEAR(view);
}
