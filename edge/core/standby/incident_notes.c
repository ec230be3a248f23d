#include "edge/core/standby/incident_notes.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "edge/core/standby/standby_internal.h"

static const struct json_field fields[] = {
    JSON_FIELD(struct standby_note, "id", id),
    JSON_FIELD(struct standby_note, "by", by),
    JSON_FIELD(struct standby_note, "at_ms", at_wall_ms),
    JSON_FIELD(struct standby_note, "text", text),
};

/* Inserts a note in time order, and drops the oldest note if the list is full. Returns false if the
 * note is already present, or if the list is full and the note is older than all others. */
static bool add(struct standby_incident *i, const struct standby_note *note)
{
    size_t at = i->notes.n;

    VEC_EACH (&i->notes, const struct standby_note, n) {
        if (strcmp(n->id, note->id) == 0)
            return false;
    }
    while (at > 0 && i->notes.v[at - 1].at_wall_ms > note->at_wall_ms)
        at--;
    if (i->notes.n >= STANDBY_NOTES_MAX) {
        if (at == 0)
            return false;
        VEC_REMOVE(&i->notes, 0);
        at--;
    }
    (void)VEC_PUSH(&i->notes);
    memmove(&i->notes.v[at + 1], &i->notes.v[at], (i->notes.n - 1 - at) * sizeof(*note));
    i->notes.v[at] = *note;
    return true;
}

void standby_add_note(struct standby *s, struct standby_incident *i, struct str by, struct str text,
                      struct now now)
{
    struct standby_note note = {.at_wall_ms = now.wall_ms};

    if (i->notes.n > 0) /* Keep the new note last, even if the clocks of the edges disagree. */
        note.at_wall_ms = max_i64(note.at_wall_ms, i->notes.v[i->notes.n - 1].at_wall_ms);
    (void)snprintf(note.id, sizeof(note.id), "%016lx", rand_u64(&s->rand));
    str_copy(note.by, sizeof(note.by), by);
    str_copy(note.text, sizeof(note.text), text);
    (void)add(i, &note);
}

void standby_write_notes(struct json_writer *w, const struct standby_incident *i)
{
    if (i->notes.n == 0)
        return;
    json_key_array(w, "notes");
    VEC_EACH (&i->notes, const struct standby_note, n) {
        json_open_object(w);
        JSON_PUT_FIELDS(w, fields, n);
        json_close_object(w);
    }
    json_close_array(w);
}

bool standby_merge_notes(struct standby_incident *i, struct json_object *record)
{
    struct json_object *list = NULL;
    bool changed = false;

    if (json_get_array(record, "notes", &list, NULL) < 0)
        return false;
    JSON_EACH (list, it) {
        struct standby_note note = {0};

        if (json_object_is_type(it.o, json_type_object) &&
            JSON_GET_FIELDS(it.o, fields, &note, NULL) == 0 && note.id[0] != '\0') {
            note.at_wall_ms = standby_clamp_time(note.at_wall_ms);
            changed |= add(i, &note);
        }
    }
    return changed;
}
