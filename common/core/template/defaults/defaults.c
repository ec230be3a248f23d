#include "common/core/template/defaults/defaults.h"

#define FILES(X) \
    X(shared) X(page) X(digest) X(phone) X(body) X(chat) X(push) X(email) X(incident_services)

/* CMakeLists.txt defines TEMPLATE_DIRECTORY and makes this source file depend on the templates. */
#define EMBED(name) \
    __asm__(".section .rodata\n" \
            "default_" #name "_tmpl: .incbin \"" TEMPLATE_DIRECTORY "/" #name ".tmpl\"\n" \
            ".byte 0\n" \
            ".previous\n"); \
    extern const char default_##name##_tmpl[];
#define ROW(name) {#name ".tmpl", default_##name##_tmpl},

FILES(EMBED)

const struct default_template_file default_template_files[] = {FILES(ROW){0}};
