#include "common/core/escalation/standby_notes.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "common/core/escalation/standby_id.h"

#include <stdio.h>

static const struct json_field fields[] = {
    JSON_FIELD(struct standby_note, "id", id),
    JSON_FIELD(struct standby_note, "by", by),
    JSON_FIELD(struct standby_note, "at_ms", at_wall_ms),
    JSON_FIELD(struct standby_note, "text", text),
};

/* Inserts a note in time order, and drops the oldest note if the list is full. Returns false if the
 * note is already present, or if the list is full and the note is older than all others. */
static bool add(struct standby_notes *l, const struct standby_note *note)
{
    size_t at = l->n;

    VEC_EACH (l, const struct standby_note, n) {
        if (strcmp(n->id, note->id) == 0)
            return false;
    }
    while (at > 0 && l->v[at - 1].at_wall_ms > note->at_wall_ms)
        at--;
    if (l->n >= STANDBY_NOTES_MAX) {
        if (at == 0)
            return false;
        VEC_REMOVE(l, 0);
        at--;
    }
    (void)VEC_PUSH(l);
    memmove(&l->v[at + 1], &l->v[at], (l->n - 1 - at) * sizeof(*note));
    l->v[at] = *note;
    return true;
}

void standby_notes_add(struct standby_notes *l, uint64_t id, struct str by, struct str text,
                       struct now now)
{
    struct standby_note note = {.at_wall_ms = now.wall_ms};

    if (l->n > 0) /* Keep the new note last, even if the clocks of the edges disagree. */
        note.at_wall_ms = max_i64(note.at_wall_ms, l->v[l->n - 1].at_wall_ms);
    (void)snprintf(note.id, sizeof(note.id), "%016lx", id);
    str_copy(note.by, sizeof(note.by), by);
    str_copy(note.text, sizeof(note.text), text);
    (void)add(l, &note);
}

void standby_notes_write(struct json_writer *w, const struct standby_notes *l)
{
    if (l->n == 0)
        return;
    JSON_PUT_STRUCTS(w, "notes", fields, l->v, l->n);
}

bool standby_notes_merge(struct standby_notes *l, const struct json_view *record)
{
    const struct json_view *list = NULL;
    bool changed = false;

    if (JSON_GET(record, NULL, INTO_ARRAY("notes", &list)) < 0)
        return false;
    JSON_VIEW_EACH (list, it) {
        struct standby_note note = {0};

        if (json_view_is(it, JSON_OBJECT) && JSON_GET_FIELDS(it, fields, &note, NULL) == 0 &&
            note.id[0] != '\0') {
            note.at_wall_ms = standby_clamp_time(note.at_wall_ms);
            changed |= add(l, &note);
        }
    }
    return changed;
}
