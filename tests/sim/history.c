#include "tests/sim/checks/check.h"
#include "tests/sim/sim.h"

#include "common/base/json/json.h"
#include "edge/core/node/rows.h"
#include "global/core/cluster/node/rows.h"

#include <stdarg.h>
#include <stdio.h>

const char *const mark_names[MARKS] = {
#define MARK(name, text) [MARK_##name] = (text),
#include "tests/sim/marks.def"
#undef MARK
};

void history_mark(struct sim *s, enum mark_kind m)
{
    s->h.marks[m]++;
}

const char *history_text(struct history *h, struct str str)
{
    struct text *t;

    if (str.n == 0)
        return "";
    HASH_FIND(hh, h->texts, str.p, str.n, t);
    if (t == NULL) {
        t = xcalloc(1, sizeof(*t));
        t->p = xstrndup(str.p, str.n);
        HASH_ADD_KEYPTR(hh, h->texts, t->p, str.n, t);
    }
    return t->p;
}

void history_clear(struct history *h)
{
    struct text *t, *next;

    VEC_CLEAR(&h->ledger);
    VEC_CLEAR(&h->alert_verdicts);
    VEC_CLEAR(&h->pages);
    VEC_CLEAR(&h->answers);
    VEC_CLEAR(&h->receipts);
    VEC_CLEAR(&h->user_actions);
    VEC_CLEAR(&h->standby);
    VEC_CLEAR(&h->faults);
    VEC_CLEAR(&h->lives);
    VEC_CLEAR(&h->incidents);
    VEC_CLEAR(&h->timelines);
    VEC_CLEAR(&h->views);
    VEC_CLEAR(&h->transitions);
    VEC_CLEAR(&h->losses);
    VEC_CLEAR(&h->silences);
    VEC_CLEAR(&h->silence_views);
    VEC_EACH (&h->violations, struct violation, v)
        free(v->text);
    VEC_CLEAR(&h->violations);
    HASH_ITER (hh, h->texts, t, next) {
        HASH_DEL(h->texts, t);
        free(t->p);
        free(t);
    }
}

void history_violation(struct sim *s, int64_t t, const char *invariant, const char *fmt, ...)
{
    struct violation *v = VEC_PUSH(&s->h.violations);
    struct buf b;
    va_list ap;

    buf_init(&b, 0);
    va_start(ap, fmt);
    buf_add_vfmt(&b, fmt, ap);
    va_end(ap);
    *v = (struct violation){.t = t, .invariant = invariant, .text = xstrndup(b.p, b.n)};
    buf_clear(&b);
    sim_trace(s, "VIOLATION %s %s", invariant, v->text);
}

/* ---- Ledger ---- */

static void ledger_marks(struct sim *s, const struct ledger_row *r)
{
    if (r->verdict == LEDGER_NOT_OWNER && str_eq_c(r->cause, "takeover"))
        history_mark(s, MARK_TAKEOVER);
    if (r->verdict == LEDGER_PAGE_SENT && r->cause.n > 0)
        history_mark(s, MARK_DUP_FLAGGED);
    if (r->verdict == LEDGER_PAGE_SENT && str_eq_c(r->reason, "threshold"))
        history_mark(s, MARK_PAGE_THRESHOLD);
    if (r->verdict == LEDGER_PAGE_SENT && str_eq_c(r->reason, "severity"))
        history_mark(s, MARK_PAGE_SEVERITY);
    if (r->verdict == LEDGER_STEP_CLAIMED && r->round > 0)
        history_mark(s, MARK_ROUND_TWO);
    if (r->verdict == LEDGER_STEP_CLAIMED && r->phase > 0)
        history_mark(s, MARK_PHASE_ROOT);
    if (r->verdict == LEDGER_TERMINAL)
        history_mark(s, MARK_TERMINAL);
    if (r->verdict == LEDGER_ACK && str_eq_c(r->cause, "mirror"))
        history_mark(s, MARK_ACK_MIRRORED);
    if (r->verdict == LEDGER_INCIDENT && str_eq_c(r->cause, "reopened"))
        history_mark(s, MARK_REOPENED);
    if (r->verdict == LEDGER_SITE)
        history_mark(s, str_eq_c(r->cause, "silent") ? MARK_SITE_SILENT : MARK_SITE_BACK);
    if (r->verdict == LEDGER_ACCEPTED && str_eq_c(r->cause, "timeout"))
        history_mark(s, MARK_RESOLVE_TIMEOUT);
    if (r->verdict == LEDGER_ACCEPTED &&
        (str_eq_c(r->cause, "refresh") || str_eq_c(r->cause, "anti_entropy")))
        history_mark(s, MARK_DIGEST_REPAIR);
    if (r->verdict == LEDGER_REJECTED) {
        if (str_eq_c(r->cause, "foreign_stream"))
            history_mark(s, MARK_FOREIGN_REFUSED);
        if (str_eq_c(r->cause, "need_base"))
            history_mark(s, MARK_NEED_BASE);
        if (str_eq_c(r->cause, "fenced"))
            history_mark(s, MARK_FENCED);
        if (str_eq_c(r->cause, "mac"))
            history_mark(s, MARK_FORGED_MIRROR);
    }
}

static void show_ledger(struct sim *s, const struct sim_node *n, const struct h_ledger *l)
{
    sim_trace(
        s,
        "%-8s ledger %s fp=%016lx site=%s stream=%.8s peer=%s seq=%lu/%lu ver=%lu inc=%.8s/%lu "
        "at=%u.%u.%u target=%s reason=%s cause=%s",
        n->id, ledger_verdict_name(l->verdict), l->fp, l->site, l->stream, l->peer, l->epoch,
        l->seq, l->ver, l->incident, l->generation, l->phase, l->round, l->step, l->target,
        l->reason, l->cause);
}

static void record_verdicts(struct sim *s, const struct sim_node *n, const struct ledger_row *r)
{
    struct h_verdict entry = {.t = s->now,
                              .node = n->index,
                              .verdict = r->verdict,
                              .target = history_text(&s->h, r->target),
                              .cause = history_text(&s->h, r->cause)};

    if (r->verdict == LEDGER_SUPPRESSED) {
        sim_trace(s, "%-8s says muted by %s of %016lx to %s", n->id, entry.cause, r->fp,
                  entry.target);
        entry.fp = r->fp;
        *VEC_PUSH(&s->h.alert_verdicts) = entry;
    }
    for (size_t i = 0; i < r->fps_n; i++) {
        entry.fp = r->fps[i];
        entry.firing = i < r->firing_n;
        *VEC_PUSH(&s->h.alert_verdicts) = entry;
        if (s->o.trace)
            sim_trace(s, "%-8s says %s %s of %016lx (%s) to %s", n->id,
                      ledger_verdict_name(r->verdict), entry.cause, entry.fp,
                      entry.firing ? "fires" : "over", entry.target);
    }
}

void history_ledger(struct sim *s, struct sim_node *n, const struct engine_output *o)
{
    for (size_t i = 0; s->o.verdicts && i < o->ledger_n; i++)
        record_verdicts(s, n, &o->ledger[i]);
    for (size_t i = 0; i < o->ledger_n; i++) {
        const struct ledger_row *r = &o->ledger[i];
        struct history *h = &s->h;
        struct h_ledger *l = VEC_PUSH(&h->ledger);

        *l = (struct h_ledger){.t = s->now,
                               .node = n->index,
                               .life = n->life,
                               .store_life = n->store_life,
                               .txn = n->last_txn,
                               .verdict = r->verdict,
                               .fp = r->fp,
                               .epoch = r->epoch,
                               .seq = r->seq,
                               .ver = r->ver,
                               .generation = r->generation,
                               .site = history_text(h, r->site),
                               .stream = history_text(h, r->stream),
                               .peer = history_text(h, r->node),
                               .incident = history_text(h, r->incident),
                               .target = history_text(h, r->target),
                               .reason = history_text(h, r->reason),
                               .cause = history_text(h, r->cause),
                               .what = history_text(h, r->what),
                               .phase = r->phase,
                               .round = r->round,
                               .step = r->step};
        if (r->until_mono_ms != 0)
            l->until = node_mono_to_true(n, r->until_mono_ms);
        sim_mix(s, r->verdict ^ r->fp ^ r->seq);
        ledger_marks(s, r);
        show_ledger(s, n, l);
    }
}

static void record_standby(struct sim *s, const struct sim_node *n, const struct log_record *r)
{
    static const char begins[] = "entering standby because no global node can page for this site; "
                                 "escalating according to standby.steps",
                      ends[] = "leaving standby; this edge has stopped escalating incidents";
    bool on = strcmp(r->msg, begins) == 0;

    if (on || strcmp(r->msg, ends) == 0)
        *VEC_PUSH(&s->h.standby) = (struct h_standby){.t = s->now, .node = n->index, .on = on};
    if (on)
        history_mark(s, MARK_STANDBY);
}

void history_logs(struct sim *s, const struct sim_node *n, const struct engine_output *o)
{
    static const struct {
        const char *msg;
        enum mark_kind mark;
    } log_marks[] = {
        {"suspected peer is responding again", MARK_CLUSTER_REFUTED},
        {"refuted an incorrect report from a peer about this node's state", MARK_CLUSTER_REFUTED},
        {"finished waiting for cluster peers to send the notification", MARK_CLUSTER_WAITED},
        {"skipping notification because a cluster peer already sent it",
         MARK_CLUSTER_LEFT_TO_ANOTHER},
        {"taking over notifications from an unavailable cluster peer", MARK_CLUSTER_TAKEN_OVER},
        {"global node is unreachable from this node and from all edges", MARK_CLUSTER_GLOBAL_GONE},
        {"acknowledgement confirmed by the paging node", MARK_CLUSTER_ACK_ELSEWHERE}};

    for (size_t i = 0; i < o->logs_n; i++) {
        const struct log_record *r = &o->logs[i];

        check_safety_net(s, n, r);
        if (strcmp(r->component, "standby") == 0)
            record_standby(s, n, r);
        if (strcmp(r->msg, "peer left the cluster or failed") == 0)
            history_mark(s, r->level == LOG_WARN ? MARK_CLUSTER_DEAD : MARK_CLUSTER_LEFT);
        for (size_t k = 0; k < ARRAY_SIZE(log_marks); k++) {
            if (strcmp(r->msg, log_marks[k].msg) == 0)
                history_mark(s, log_marks[k].mark);
        }
    }
}

void history_crashed(struct sim *s, struct sim_node *n)
{
    for (size_t i = s->h.ledger.n; i > 0; i--) {
        struct h_ledger *l = &s->h.ledger.v[i - 1];

        if (l->node == n->index && l->life == n->life && l->txn > n->disk.durable_txn)
            l->lost = true;
    }
    VEC_EACH (&s->h.lives, struct h_life, l) {
        if (l->node == n->index && l->life == n->life)
            l->to = s->now;
    }
    VEC_EACH (&s->h.pages, struct h_page, p) {
        if (p->page && p->node == n->index && p->life == n->life && p->status == 0 &&
            !p->cancelled && s->now - p->sent_at < 8000)
            history_mark(s, MARK_RESTART_IN_FLIGHT);
    }
}

void history_store_lost(struct sim *s, const struct sim_node *n, uint64_t kept)
{
    VEC_EACH (&s->h.ledger, struct h_ledger, l) {
        /* If no transaction of the last process survived, those of earlier processes may be lost
         * too. */
        if (l->node == n->index && (l->life == n->life ? l->txn > kept : kept == 0))
            l->forgotten = true;
    }
}

/* ---- Comparing responses with the disk when they are sent ---- */

static bool is_on_disk(const struct sim_node *n, const struct sim_alert *a, bool firing)
{
    char key[17];
    const struct disk_row *r;
    bool stored_firing;

    (void)snprintf(key, sizeof(key), "%016lx", a->fp);
    r = disk_find(&n->disk, EDGE_ROW_ALERT, str_from(key));
    if (r == NULL)
        return !firing;
    stored_firing = str_contains((struct str){r->value, r->value_n}, STR("\"firing\":true"));
    return stored_firing == firing;
}

void history_transition(struct sim *s, size_t alert, bool firing)
{
    s->alerts.v[alert].transition = s->h.transitions.n;
    *VEC_PUSH(&s->h.transitions) =
        (struct h_transition){.t = s->now, .alert = alert, .firing = firing};
}

static void record_receipt(struct sim *s, const struct sim_node *n, const struct sim_alert *a,
                           bool firing, bool ended)
{
    struct h_transition *t = &s->h.transitions.v[a->transition];
    int edge = n->index % s->edges_n;

    if (t->firing != firing)
        return;
    if (t->received_at[edge] == 0)
        t->received_at[edge] = s->now;
    if (t->known_at[edge] == 0 && (firing || ended))
        t->known_at[edge] = s->now;
}

void history_posted(struct sim *s, const struct sim_node *n, const struct sim_call *c)
{
    const struct post *p = c->arg;

    if (!n->edge || strcmp(c->path, "/api/v2/alerts") != 0)
        return;
    if (p == NULL) {
        /* This is a delayed duplicate, which may override a request that is still pending. */
        VEC_EACH (&s->alerts, struct sim_alert, a)
            a->received[n->index] = 0;
        return;
    }
    for (size_t i = 0; i < p->n; i++) {
        struct sim_alert *a = &s->alerts.v[p->v[i].alert];
        /* If the edge's clock is behind, a recent end time is still in its future, so the alert has
         * not resolved there yet. */
        bool ended = s->now + n->wall_offset_ms >= a->ends_at;

        record_receipt(s, n, a, p->v[i].firing, ended);
        /* The edge may ignore a resolve that arrives after the next firing. */
        if (a->firing && s->h.transitions.v[a->transition].received_at[n->index % s->edges_n] != 0)
            ended = false;
        /* The same applies if the next firing has also ended by then. */
        if (!a->firing && p->v[i].starts_at < a->starts_at)
            ended = false;
        a->received[n->index] = p->v[i].firing ? 2 : ended ? 1 : 0;
    }
}

/* Returns whether the edge's own clock is wrong, or may be outvoted by wrong clocks. */
static bool has_wrong_time(const struct sim *s, const struct sim_node *n)
{
    VEC_EACH (&s->h.faults, const struct h_fault, f) {
        if (f->kind == MARK_FAULT_WALL && f->node == n->index && f->other >= 0 && s->now <= f->to)
            return true;
    }
    return llabs(n->wall_offset_ms) > 2000;
}

void history_answer(struct sim *s, struct sim_node *n, const struct sim_call *c)
{
    const struct post *p = c->arg;

    if (c->status == 503)
        history_mark(s, MARK_POST_503);
    if (c->status != 200 || p == NULL)
        return;
    for (size_t i = 0; i < p->n; i++) {
        const struct sim_alert *a = &s->alerts.v[p->v[i].alert];
        uint8_t posted = p->v[i].firing ? 2 : 1;

        if (strcmp(a->severity, "warning") == 0 || a->received[n->index] != posted)
            continue; /* The alert is not forwarded, or a later POST has changed its state. */
        *VEC_PUSH(&s->h.answers) =
            (struct h_answer){.t = s->now,
                              .posted_at = c->sent_at,
                              .node = n->index,
                              .fp = a->fp,
                              .aid = history_text(&s->h, str_from(a->aid)),
                              .firing = p->v[i].firing,
                              .durable = is_on_disk(n, a, p->v[i].firing) || has_wrong_time(s, n)};
    }
}

/* Records the version of the silence that is on the edge's disk. */
static void record_stored_silence(struct sim *s, const struct sim_node *n, struct str id)
{
    const struct disk_row *r = disk_find(&n->disk, EDGE_ROW_SILENCE, id);
    struct json_object *o = NULL;
    struct str comment = STR_EMPTY;
    struct h_silence v = {.t = s->now, .node = n->index, .store_life = n->store_life};
    int64_t updated_us = 0;

    if (r == NULL ||
        json_parse((struct str){r->value, r->value_n}, (struct json_opt){0}, &o, NULL) < 0)
        return;
    (void)!json_get_str(o, "comment", &comment, NULL);
    (void)!json_get_i64(o, "updated_us", &updated_us, NULL);
    (void)!json_get_i64(o, "ends_ms", &v.ends_ms, NULL);
    v.updated_ms = updated_us / 1000;
    v.id = history_text(&s->h, id);
    v.comment = history_text(&s->h, comment);
    *VEC_PUSH(&s->h.silences) = v;
    json_object_put(o);
}

/* Checks the silence IDs in both the request and the response, because a POST that edits a silence
 * may expire it and create a new one. */
void history_silence(struct sim *s, const struct sim_node *n, const struct sim_call *c)
{
    static const char one[] = "/api/v2/silence/";
    struct str texts[] = {{c->body, c->body_n}, {c->answer, c->answer_n}};

    if (c->status != 200 || !n->edge || !cluster_is_on(s))
        return;
    if (strncmp(c->path, one, sizeof(one) - 1) == 0 && strcmp(c->method, "DELETE") == 0)
        record_stored_silence(s, n, str_from(c->path + sizeof(one) - 1));
    if (strcmp(c->path, "/api/v2/silences") != 0 || strcmp(c->method, "POST") != 0)
        return;
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
        struct json_object *o = NULL;
        struct str id = STR_EMPTY;

        if (json_parse(texts[i], (struct json_opt){0}, &o, NULL) < 0)
            continue;
        (void)!json_get_str(o, i == 0 ? "id" : "silenceID", &id, NULL);
        if (id.n > 0)
            record_stored_silence(s, n, id);
        json_object_put(o);
    }
}

static void read_stored_cursor(const struct sim_node *n, struct str stream, struct h_receipt *ret)
{
    const struct disk_row *r = disk_find(&n->disk, GLOBAL_ROW_STREAM, stream);
    struct json_object *o = NULL;

    if (r == NULL ||
        json_parse((struct str){r->value, r->value_n}, (struct json_opt){0}, &o, NULL) < 0)
        return;
    (void)!json_get_u64(o, "epoch", &ret->disk_epoch, NULL);
    (void)!json_get_u64(o, "cursor", &ret->disk_cursor, NULL);
    json_object_put(o);
}

void history_receipt(struct sim *s, struct sim_node *n, struct str body, const struct sim_call *c)
{
    struct json_object *answer = NULL, *request = NULL;
    struct h_receipt r = {.t = s->now, .node = n->index};
    struct str stream = STR_EMPTY;

    if (c->status != 200 || json_parse(body, (struct json_opt){0}, &answer, NULL) < 0)
        return;
    if (json_parse((struct str){c->body, c->body_n}, (struct json_opt){0}, &request, NULL) == 0 &&
        json_get_str(request, "stream", &stream, NULL) == 0 &&
        json_get_u64(answer, "epoch", &r.epoch, NULL) == 0 &&
        json_get_u64(answer, "cursor", &r.cursor, NULL) == 0) {
        r.stream = history_text(&s->h, stream);
        read_stored_cursor(n, stream, &r);
        *VEC_PUSH(&s->h.receipts) = r;
    }
    json_object_put(answer);
    json_object_put(request);
}
