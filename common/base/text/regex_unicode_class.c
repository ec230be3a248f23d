#include "common/base/text/regex_unicode_class.h"

#include "common/base/ascii_and_encodings.h"

static const struct {
    const char *name, *category;
} aliases[] = {
    {"Letter", "L"},
    {"UppercaseLetter", "Lu"},
    {"LowercaseLetter", "Ll"},
    {"TitlecaseLetter", "Lt"},
    {"ModifierLetter", "Lm"},
    {"OtherLetter", "Lo"},
    {"Mark", "M"},
    {"CombiningMark", "M"},
    {"NonspacingMark", "Mn"},
    {"SpacingMark", "Mc"},
    {"EnclosingMark", "Me"},
    {"Number", "N"},
    {"DecimalNumber", "Nd"},
    {"Digit", "Nd"},
    {"LetterNumber", "Nl"},
    {"OtherNumber", "No"},
    {"Punctuation", "P"},
    {"Punct", "P"},
    {"ConnectorPunctuation", "Pc"},
    {"DashPunctuation", "Pd"},
    {"OpenPunctuation", "Ps"},
    {"ClosePunctuation", "Pe"},
    {"InitialPunctuation", "Pi"},
    {"FinalPunctuation", "Pf"},
    {"OtherPunctuation", "Po"},
    {"Symbol", "S"},
    {"MathSymbol", "Sm"},
    {"CurrencySymbol", "Sc"},
    {"ModifierSymbol", "Sk"},
    {"OtherSymbol", "So"},
    {"Separator", "Z"},
    {"SpaceSeparator", "Zs"},
    {"LineSeparator", "Zl"},
    {"ParagraphSeparator", "Zp"},
    {"Other", "C"},
    {"Control", "Cc"},
    {"Cntrl", "Cc"},
    {"Format", "Cf"},
    {"Surrogate", "Cs"},
    {"PrivateUse", "Co"},
};

#define CASED "\\p{Lu}\\p{Ll}\\p{Lt}"
#define ASSIGNED "\\pL\\pM\\pN\\pP\\pS\\pZ\\pC"

/* Classes that RE2 lacks, expressed as the contents of a bracket expression. */
static const struct {
    const char *name, *members;
    bool negated;
} unions[] = {
    {"ASCII", "[:ascii:]", false}, {"LC", CASED, false},   {"CasedLetter", CASED, false},
    {"Assigned", ASSIGNED, false}, {"Cn", ASSIGNED, true}, {"Unassigned", ASSIGNED, true},
};

/* Compares class names as Go does, ignoring case, spaces, underscores and hyphens. */
static bool name_matches(struct str text, const char *name)
{
    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] == ' ' || text.p[i] == '_' || text.p[i] == '-')
            continue;
        if (*name == '\0' || ascii_lower(text.p[i]) != ascii_lower(*name++))
            return false;
    }
    return *name == '\0';
}

/* Appends the name capitalized as RE2 expects, such as Lu or Greek. A name that is already in mixed
 * case is left unchanged. */
static void add_capitalized(struct buf *b, struct str name)
{
    bool lower = false, upper = false;

    for (size_t i = 0; i < name.n; i++) {
        lower = lower || (name.p[i] >= 'a' && name.p[i] <= 'z');
        upper = upper || (name.p[i] >= 'A' && name.p[i] <= 'Z');
    }
    for (size_t i = 0; i < name.n; i++) {
        char c = name.p[i];

        if (lower != upper && (i == 0 || name.p[i - 1] == '_'))
            c = (char)(c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c);
        else if (lower != upper)
            c = ascii_lower(c);
        buf_add_char(b, c);
    }
}

void regex_class_add(struct buf *b, struct str name, bool negated, bool in_class)
{
    if (str_starts(name, STR("^"))) {
        negated = !negated;
        name = str_sub(name, 1, name.n);
    }
    for (size_t i = 0; i < ARRAY_SIZE(unions); i++) {
        bool complement = negated != unions[i].negated;

        if (!name_matches(name, unions[i].name) || (in_class && complement))
            continue; /* RE2 cannot nest a complement in a bracket expression */
        if (in_class)
            buf_add_str(b, str_from(unions[i].members));
        else
            buf_add_fmt(b, "[%s%s]", complement ? "^" : "", unions[i].members);
        return;
    }
    for (size_t i = 0; i < ARRAY_SIZE(aliases); i++) {
        if (name_matches(name, aliases[i].name))
            name = str_from(aliases[i].category);
    }
    buf_add_str(b, negated ? STR("\\P{") : STR("\\p{"));
    add_capitalized(b, name);
    buf_add_char(b, '}');
}
