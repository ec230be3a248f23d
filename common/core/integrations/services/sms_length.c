#include "common/core/integrations/services/sms_length.h"

#include "common/core/template/text/sms_alphabet.h"

static bool fits(struct str text)
{
    return sms_gsm_prefix(text, SMS_SEPTETS_MAX) == text.n ||
           sms_unicode_prefix(text, SMS_UNITS_MAX) == text.n;
}

static struct str with_ending(struct str text, const char *ending, struct arena *a)
{
    return arena_fmt(a, STR_FMT "%s", STR_ARG(text), ending);
}

/* Returns the text unchanged if it does not fit even without the instruction. */
static struct str shorten_instruction(struct str text, struct arena *a)
{
    static const char *const endings[] = {SMS_INSTRUCTION, SMS_SHORT_INSTRUCTION, SMS_OMISSION, ""};

    for (size_t n = 0; n < ARRAY_SIZE(endings) && str_ends(text, STR(SMS_INSTRUCTION)); n++) {
        struct str shorter =
            with_ending(str_sub(text, 0, text.n - strlen(SMS_INSTRUCTION)), endings[n], a);

        if (fits(shorter))
            return shorter;
    }
    return text;
}

static size_t kept_as_unicode(struct str text)
{
    return sms_unicode_prefix(text, SMS_UNITS_MAX - strlen(SMS_OMISSION));
}

static struct str cut(struct str text, struct arena *a)
{
    size_t kept = kept_as_unicode(text);

    /* Words in Latin letters are better than lost words. */
    if (!sms_is_gsm(str_sub(text, kept, text.n))) {
        text = sms_transliterate(text, a);
        kept = kept_as_unicode(text);
    }
    if (!sms_needs_unicode(str_sub(text, 0, kept))) {
        text = shorten_instruction(sms_mask_unicode(text, a), a);
        kept = sms_gsm_prefix(text, SMS_SEPTETS_MAX - strlen(SMS_OMISSION));
    }
    return fits(text) ? text : with_ending(str_sub(text, 0, kept), SMS_OMISSION, a);
}

struct sms_text sms_fit(struct str text, struct arena *a)
{
    bool is_cut;

    if (!fits(text))
        text = shorten_instruction(sms_simplify(text, a), a);
    is_cut = !fits(text);
    if (is_cut)
        text = cut(text, a);
    return (struct sms_text){.text = text, .is_unicode = !sms_is_gsm(text), .is_cut = is_cut};
}
