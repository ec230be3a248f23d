/* Implements "tocsinctl silence import". Worker threads post the silences concurrently, and the
 * results are printed in file order. */
#include "common/base/vec.h"
#include "common/cli/alerts/silence_common.h"
#include "common/cli/lib/table.h"
#include "common/cli/lib/text_input.h"

#include <curl/curl.h>
#include <pthread.h>
#include <stdio.h>

#define IMPORT_BYTES_MAX MIB(64)
#define WORKERS_MAX 64

struct job {
    const char *body, *body_without_id;
    const char *id; /* ID from the input file. */
    struct arena *arena;
    struct str new_id;
    struct err err;
    int rc;
    bool done;
};

struct import {
    const struct am *am;
    struct job *jobs;
    size_t n;
    size_t next; /* Index of the first job that no worker has started. */
    pthread_mutex_t mutex;
    pthread_cond_t progress;
};

static int post(const struct am *am, struct job *j)
{
    int rc = silences_post(am, j->body, j->arena, &j->new_id, &j->err);

    if (rc == -ENOENT) /* The server does not know the ID, so create a new silence. */
        rc = silences_post(am, j->body_without_id, j->arena, &j->new_id, &j->err);
    return rc;
}

static void *work(void *arg)
{
    struct import *im = arg;

    pthread_mutex_lock(&im->mutex);
    while (im->next < im->n) {
        struct job *j = &im->jobs[im->next++];

        pthread_mutex_unlock(&im->mutex);
        j->rc = post(im->am, j);
        pthread_mutex_lock(&im->mutex);
        j->done = true;
        pthread_cond_signal(&im->progress);
    }
    pthread_mutex_unlock(&im->mutex);
    return NULL;
}

/* Waits for each job in order and prints its result. Returns the number of failed jobs. */
static size_t print_results(struct import *im)
{
    size_t failed = 0;

    for (size_t i = 0; i < im->n; i++) {
        const struct job *j = &im->jobs[i];

        pthread_mutex_lock(&im->mutex);
        while (!j->done)
            pthread_cond_wait(&im->progress, &im->mutex);
        pthread_mutex_unlock(&im->mutex);
        if (j->rc == 0) {
            printf(STR_FMT "\n", STR_ARG(j->new_id));
            continue;
        }
        failed++;
        table_print_line(stderr, "Error adding silence id='%s': %s", j->id, j->err.text);
    }
    return failed;
}

static size_t run(const struct am *am, struct job *jobs, size_t n, size_t workers)
{
    struct import im = {.am = am, .jobs = jobs, .n = n};
    pthread_t threads[WORKERS_MAX];
    size_t started = 0, failed;

    pthread_mutex_init(&im.mutex, NULL);
    pthread_cond_init(&im.progress, NULL);
    curl_global_init(CURL_GLOBAL_DEFAULT); /* Must run before the threads start. */
    while (started < workers && started < n &&
           pthread_create(&threads[started], NULL, work, &im) == 0)
        started++;
    if (started == 0)
        (void)work(&im);
    failed = print_results(&im);
    for (size_t i = 0; i < started; i++)
        pthread_join(threads[i], NULL);
    pthread_cond_destroy(&im.progress);
    pthread_mutex_destroy(&im.mutex);
    return failed;
}

static void fill_job(struct job *j, struct json_object *silence, bool force)
{
    j->id = force ? "" : am_text_of(silence, "id").p;
    j->body = silences_postable(silence, j->id[0] != '\0' ? j->id : NULL);
    j->body_without_id = silences_postable(silence, NULL);
    j->arena = arena_new(256);
}

static int read_silences(const char *path, struct json_object **ret, struct err *err)
{
    struct str text;
    int rc = text_input_read(path, IMPORT_BYTES_MAX, cli_arena(), &text, err);

    if (rc < 0)
        return rc;
    rc = json_parse(text, (struct json_opt){.repair_utf8 = true}, ret, err);
    if (rc == 0 && !json_object_is_type(*ret, json_type_array))
        rc = err_set(err, -EINVAL, "expected an array of silences");
    for (size_t i = 0; rc == 0 && i < json_object_array_length(*ret); i++)
        if (!json_object_is_type(json_object_array_get_idx(*ret, i), json_type_object))
            rc = err_set(err, -EINVAL, "array element %zu is not an object", i);
    return rc < 0 ? err_wrap(err, "couldn't unmarshal input data, is it JSON?") : 0;
}

static int import(const struct cli_args *a, const struct am *am, struct json_object *silences,
                  size_t workers)
{
    size_t n = json_object_array_length(silences), failed;
    struct job *jobs = ARENA_ARRAY(am->arena, struct job, n);

    for (size_t i = 0; i < n; i++)
        fill_job(&jobs[i], json_object_array_get_idx(silences, i), cli_on(a, "force"));
    failed = run(am, jobs, n, workers);
    if (failed < n)
        silences_print_scope(am);
    for (size_t i = 0; i < n; i++)
        arena_free(jobs[i].arena);
    return failed > 0 ? cli_fail("couldn't import %zu out of %zu silences", failed, n) : 0;
}

int silences_run_import(const struct cli_args *a)
{
    const char *worker = cli_get(a, "worker");
    struct json_object *silences = NULL;
    uint64_t workers;
    struct err err;
    struct am am;
    int status;

    if (!str_to_u64(str_from(worker), &workers) || workers < 1 || workers > WORKERS_MAX)
        return cli_fail("invalid --worker \"%s\": expected a number from 1 to %d", worker,
                        WORKERS_MAX);
    if (am_open(a, &am, &err) < 0 ||
        read_silences(a->args_n > 0 ? a->args[0] : NULL, &silences, &err) < 0 ||
        am_connect(a, &am, true, &err) < 0)
        status = cli_fail("%s", err.text);
    else
        status = import(a, &am, silences, (size_t)workers);
    json_object_put(silences);
    return status;
}
