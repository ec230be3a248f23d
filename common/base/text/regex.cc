extern "C" {
#include "common/base/text/regex.h"
#include "common/base/text/regex_fast_check.h"
#include "common/base/text/regex_unicode_class.h"
#include "common/base/utf8.h"
}

#include <algorithm>
#include <cassert>
#include <cerrno>
#include <cstdlib>
#include <map>
#include <memory>
#include <new>
#include <re2/re2.h>
#include <re2/set.h>
#include <string>
#include <vector>

/* Memory limit for one compiled pattern and its lazily built automaton. Patterns longer than
 * LONG_BYTES get twice as much. */
static const int64_t MEMORY_MAX = 8 << 20;
static const size_t LONG_BYTES = 64 << 10;
static const size_t PIECE_BYTES = 8 << 10; /* Approximate size of each piece of a split pattern. */
static const size_t CLASS_BYTES_MAX = 64;  /* Maximum length of a \p{name}. */

/* Limit for the instructions in all pieces, which only counted repetitions can reach. */
#define INSTRUCTIONS_MAX (10 * REGEX_BYTES_MAX)

/* Simple patterns are compiled on first use. Compiling takes about 20 us and 2 KiB, and with
 * thousands of silences, most patterns never have to be matched against anything. */
struct regex {
    /* Compiled pattern. Empty before lazy compilation, and has several pieces if the pattern was
     * split. */
    mutable std::vector<std::unique_ptr<re2::RE2>> pieces;
    std::string lazy_pattern; /* Pattern source, if it is compiled lazily. */
    bool lazy_matches_empty;  /* True if `lazy_pattern` matches the empty string. */
    bool anchored; /* True if there is a single piece and all its alternatives are anchored. */

    const std::vector<std::unique_ptr<re2::RE2>> &compiled() const;

    const re2::RE2 &single_piece() const
    {
        return *compiled()[0];
    }

    std::string text() const;
};

/* A pattern translated to RE2's syntax, with the positions at which it can be split. */
struct translation {
    std::string text;
    std::vector<size_t> bars; /* Offsets of the top-level | characters. */
    struct flags {
        size_t at;
        std::string text;
    };
    /* Top-level flag groups such as (?i), which apply to the rest of the pattern. */
    std::vector<flags> flags;
    bool closed_early; /* True if the pattern closes a group that it did not open. */
};

/* Returns the length of the group at index i if it only sets flags, such as (?i). Otherwise returns
 * 0. */
static size_t flags_group_length(struct str pattern, size_t i)
{
    size_t end = i + 2;

    if (end >= pattern.n || pattern.p[i + 1] != '?')
        return 0;
    while (end < pattern.n && ((pattern.p[end] | 0x20) >= 'a' || pattern.p[end] == '-') &&
           (pattern.p[end] | 0x20) <= 'z')
        end++;
    return end < pattern.n && pattern.p[end] == ')' ? end + 1 - i : 0;
}

/* Translates a \p{name} or \P{name} at the start of rest. Returns its length, or 0 if there is
 * none. */
static size_t translate_unicode_class(struct str rest, bool in_class, std::string &out)
{
    size_t end;
    struct buf b;

    rest = str_sub(rest, 0, CLASS_BYTES_MAX);
    if (rest.n < 3 || (rest.p[1] != 'p' && rest.p[1] != 'P') || rest.p[2] != '{')
        return 0;
    end = str_find_char(rest, '}');
    if (end == rest.n)
        return 0;
    buf_init(&b, 0);
    regex_class_add(&b, str_sub(rest, 3, end), rest.p[1] == 'P', in_class);
    out.append(b.p, b.n);
    buf_clear(&b);
    return end + 1;
}

/* Translates a pattern from Go's syntax to RE2's. Rewrites `(?<name>` to `(?P<name>`, because Go
 * has accepted the short form since 1.22 but Debian's RE2 does not. Text in character classes,
 * escapes and \Q…\E is exempt from that rewrite. Returns false if the pattern uses \C, which
 * matches a single byte and so could split a rune. */
static bool translate(struct str pattern, struct translation *t)
{
    bool in_class = false, quoted = false;
    std::string &out = t->text;
    size_t depth = 0;

    t->closed_early = false;
    out.reserve(pattern.n + 16);
    for (size_t i = 0; i < pattern.n; i++) {
        char c = pattern.p[i], next = i + 1 < pattern.n ? pattern.p[i + 1] : '\0';

        if (!quoted && !in_class) {
            size_t flags = c == '(' && depth == 0 ? flags_group_length(pattern, i) : 0;

            if (flags > 0)
                t->flags.push_back({out.size(), std::string(pattern.p + i, flags)});
            if (c == '|' && depth == 0)
                t->bars.push_back(out.size());
            if (c == '(')
                depth++;
            if (c == ')' && depth-- == 0)
                t->closed_early = true;
        }
        if (quoted) {
            quoted = !(c == '\\' && next == 'E');
            out += c;
            if (!quoted)
                out += pattern.p[++i];
        } else if (c == '\\' && i + 1 < pattern.n) {
            size_t named = translate_unicode_class(str_sub(pattern, i, pattern.n), in_class, out);

            if (named > 0) {
                i += named - 1;
                continue;
            }
            if (next == 'C')
                return false;
            quoted = next == 'Q' && !in_class;
            out += c;
            out += pattern.p[++i];
        } else if (in_class && c == '[' && next == ':') {
            size_t end = i + 2;

            while (end < pattern.n && pattern.p[end] >= 'a' && pattern.p[end] <= 'z')
                end++;
            if (end + 1 >= pattern.n || pattern.p[end] != ':' || pattern.p[end + 1] != ']')
                end = i - 1; /* Not a [:name:] class, so the [ is a literal. */
            out.append(pattern.p + i, end + 2 - i);
            i = end + 1;
        } else if (in_class) {
            in_class = c != ']';
            out += c;
        } else if (c == '[') {
            in_class = true;
            out += c;
            if (next == '^')
                out += pattern.p[++i];
            if (i + 1 < pattern.n && pattern.p[i + 1] == ']')
                out += pattern.p[++i]; /* A ] at the start of a class is a literal. */
        } else if (c == '(' && pattern.n - i >= 4 && next == '?' && pattern.p[i + 2] == '<' &&
                   pattern.p[i + 3] != '=' && pattern.p[i + 3] != '!') {
            out += "(?P<";
            i += 2;
        } else {
            out += c;
        }
    }
    if (quoted)
        out += "\\E";
    return true;
}

/* Anchors the pattern exactly as Alertmanager does, so that even a pattern that closes the group
 * early behaves the same in both. */
static std::string anchor_pattern(const std::string &text)
{
    return "^(?:" + text + ")$";
}

/* Splits a pattern between top-level alternatives into pieces of about PIECE_BYTES. Each piece is
 * prefixed with the flags that apply to it. */
static std::vector<std::string> split_alternatives(const struct translation &t)
{
    std::vector<std::string> pieces;
    std::string flags;
    size_t from = 0, flag = 0;

    for (size_t i = 0; i <= t.bars.size(); i++) {
        size_t to = i < t.bars.size() ? t.bars[i] : t.text.size();

        if (i < t.bars.size() && t.bars[i] - from < PIECE_BYTES)
            continue;
        pieces.push_back(anchor_pattern(flags + t.text.substr(from, to - from)));
        for (; flag < t.flags.size() && t.flags[flag].at < to; flag++)
            flags += t.flags[flag].text;
        from = to + 1;
    }
    return pieces;
}

static std::unique_ptr<re2::RE2> piece_new(const std::string &text)
{
    re2::RE2::Options options;

    options.set_log_errors(false);
    options.set_max_mem(text.size() > LONG_BYTES ? 2 * MEMORY_MAX : MEMORY_MAX);
    options.set_dot_nl(false);
    return std::make_unique<re2::RE2>(text, options);
}

const std::vector<std::unique_ptr<re2::RE2>> &regex::compiled() const
{
    if (pieces.empty()) {
        pieces.reserve(1);
        pieces.push_back(piece_new(anchor_pattern(lazy_pattern)));
        assert(pieces[0]->ok());
    }
    return pieces;
}

std::string regex::text() const
{
    return pieces.empty() ? anchor_pattern(lazy_pattern) : pieces[0]->pattern();
}

static struct regex *regex_new_lazy(struct str pattern, bool empty)
{
    std::unique_ptr<struct regex> r = std::make_unique<struct regex>();

    r->lazy_pattern.assign(pattern.n > 0 ? pattern.p : "", pattern.n);
    r->lazy_matches_empty = empty;
    r->anchored = true;
    return r.release();
}

static int regex_from_pieces(const std::vector<std::string> &pieces, bool whole, struct regex **ret,
                             struct err *err)
{
    std::unique_ptr<struct regex> r = std::make_unique<struct regex>();

    r->anchored = whole && pieces.size() == 1;
    for (const std::string &text : pieces) {
        r->pieces.push_back(piece_new(text));
        if (!r->pieces.back()->ok())
            return err_set(err, -EINVAL, REGEX_INVALID_PREFIX "%s",
                           r->pieces.back()->error().c_str());
        if (regex_size(r.get()) > INSTRUCTIONS_MAX)
            return err_set(err, -EINVAL, REGEX_INVALID_PREFIX "the pattern is too complex");
    }
    *ret = r.release();
    return 0;
}

static int compile(struct str pattern, bool anchored, struct regex **ret, struct err *err)
{
    struct translation t;
    bool empty;

    if (anchored && regex_is_simple(pattern, &empty)) {
        *ret = regex_new_lazy(pattern, empty);
        return 0;
    }
    if (pattern.n > REGEX_BYTES_MAX)
        return err_set(err, -EFBIG, "the regular expression is too long (%zu bytes, maximum %zu)",
                       pattern.n, (size_t)REGEX_BYTES_MAX);
    if (!translate(pattern, &t))
        return err_set(err, -EINVAL, REGEX_INVALID_PREFIX "\\C is not supported");
    if (!anchored)
        return regex_from_pieces({t.text}, false, ret, err);
    if (t.text.size() > LONG_BYTES && !t.closed_early)
        return regex_from_pieces(split_alternatives(t), true, ret, err);
    return regex_from_pieces({anchor_pattern(t.text)}, !t.closed_early, ret, err);
}

extern "C" int regex_new(struct str pattern, struct regex **ret, struct err *err)
{
    return compile(pattern, true, ret, err);
}

extern "C" int regex_new_search(struct str pattern, struct regex **ret, struct err *err)
{
    return compile(pattern, false, ret, err);
}

extern "C" bool regex_escapes_anchors(struct str pattern)
{
    struct translation t;

    return pattern.n <= REGEX_BYTES_MAX && translate(pattern, &t) && t.closed_early &&
           piece_new(anchor_pattern(t.text))->ok();
}

extern "C" size_t regex_size(const struct regex *r)
{
    size_t size = 0;

    if (r == nullptr || !r->lazy_pattern.empty())
        return 0;
    for (const std::unique_ptr<re2::RE2> &re : r->pieces)
        size += static_cast<size_t>(re->ProgramSize());
    return size;
}

extern "C" void regex_free(struct regex *r)
{
    delete r;
}

extern "C" bool regex_match(const struct regex *r, struct str text)
{
    if (r->pieces.empty() && text.n == 0)
        return r->lazy_matches_empty;
    for (const std::unique_ptr<re2::RE2> &re : r->compiled()) {
        if (re2::RE2::PartialMatch(re2::StringPiece(text.p, text.n), *re))
            return true;
    }
    return false;
}

static bool is_name_char(char c)
{
    return (c >= '0' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || c == '_';
}

/* Returns the index of the group with this name or number, or -1 if the name is unknown. */
static int group_index(const re2::RE2 &re, const std::string &name)
{
    const std::map<std::string, int> &names = re.NamedCapturingGroups();
    std::map<std::string, int>::const_iterator it;
    int number = 0;

    for (char c : name) {
        if (c < '0' || c > '9' || number > 10000) {
            it = names.find(name);
            return it == names.end() ? -1 : it->second;
        }
        number = number * 10 + (c - '0');
    }
    return number;
}

/* Parses the group reference that starts with the $ at t[i] and sets `name`. Returns the length of
 * the reference, or 0 if the $ is a literal. */
static size_t parse_reference(struct str t, size_t i, std::string &name)
{
    bool brace = i + 1 < t.n && t.p[i + 1] == '{';
    size_t from = i + (brace ? 2 : 1), end = from;

    while (end < t.n && is_name_char(t.p[end]))
        end++;
    if (end == from || (brace && (end == t.n || t.p[end] != '}')))
        return 0;
    name.assign(t.p + from, end - from);
    return end - i + (brace ? 1 : 0);
}

static void expand(const re2::RE2 &re, struct str t, const std::vector<re2::StringPiece> &groups,
                   struct buf *b)
{
    for (size_t i = 0; i < t.n;) {
        std::string name;
        size_t n;
        int group;

        if (t.p[i] != '$' || i + 1 == t.n) {
            buf_add(b, t.p + i++, 1);
            continue;
        }
        if (t.p[i + 1] == '$') {
            buf_add(b, "$", 1);
            i += 2;
            continue;
        }
        n = parse_reference(t, i, name);
        if (n == 0) {
            buf_add(b, t.p + i++, 1);
            continue;
        }
        group = group_index(re, name);
        if (group >= 0 && (size_t)group < groups.size() && groups[(size_t)group].data() != nullptr)
            buf_add(b, groups[(size_t)group].data(), groups[(size_t)group].size());
        i += n;
    }
}

extern "C" void regex_replace_all(const struct regex *r, struct str text, struct str replacement,
                                  struct buf *b)
{
    re2::StringPiece whole(text.n > 0 ? text.p : "", text.n);
    std::vector<re2::StringPiece> groups((size_t)r->single_piece().NumberOfCapturingGroups() + 1);
    size_t at = 0, copied = 0;
    bool after_match = false; /* True if a match ended at offset `copied`. */

    while (at <= text.n && !b->overflow &&
           r->single_piece().Match(whole, at, text.n, re2::RE2::UNANCHORED, groups.data(),
                                   (int)groups.size())) {
        size_t from = (size_t)(groups[0].data() - whole.data()), n = groups[0].size();
        uint32_t rune;

        if (n > 0 || from > copied || !after_match) {
            buf_add(b, whole.data() + copied, from - copied);
            expand(r->single_piece(), replacement, groups, b);
            copied = from + n;
            after_match = true;
        }
        at = from + n;
        if (n == 0)
            at += at < text.n ? utf8_decode(str_sub(text, at, text.n), &rune) : 1;
    }
    buf_add(b, whole.data() + copied, text.n - copied);
}

/* ---- Regex sets ---- */

struct regex_set {
    const struct regex *const *all;
    re2::RE2::Set *automaton; /* NULL if all regexes are matched individually. */
    std::vector<size_t> combined, individual;
};

/* Returns the memory limit for an automaton of n patterns. The limit grows with n because more
 * patterns make each state larger. */
static int64_t set_memory_limit(size_t n)
{
    return std::min((int64_t)32 << 20, ((int64_t)256 << 10) + (int64_t)n * 4096);
}

static re2::RE2::Set *automaton_new(const struct regex_set *s)
{
    re2::RE2::Options options;
    re2::RE2::Set *set;

    options.set_log_errors(false);
    options.set_max_mem(set_memory_limit(s->combined.size()));
    options.set_dot_nl(false);
    set = new (std::nothrow) re2::RE2::Set(options, re2::RE2::ANCHOR_START);
    if (set == nullptr)
        abort();
    for (size_t i : s->combined) {
        if (set->Add(s->all[i]->text(), nullptr) < 0) {
            delete set;
            return nullptr;
        }
    }
    if (set->Compile())
        return set;
    delete set;
    return nullptr;
}

extern "C" struct regex_set *regex_set_new(const struct regex *const *v, size_t n)
{
    struct regex_set *s = new (std::nothrow) struct regex_set;

    if (s == nullptr)
        abort();
    s->all = v;
    s->automaton = nullptr;
    for (size_t i = 0; i < n; i++)
        (v[i]->anchored ? s->combined : s->individual).push_back(i);
    if (s->combined.size() > 1)
        s->automaton = automaton_new(s);
    return s;
}

extern "C" void regex_set_free(struct regex_set *s)
{
    if (s == nullptr)
        return;
    delete s->automaton;
    delete s;
}

static void match_individually(const struct regex_set *s, const std::vector<size_t> &which,
                               struct str text, std::vector<size_t> &out)
{
    for (size_t i : which) {
        if (regex_match(s->all[i], text))
            out.push_back(i);
    }
}

extern "C" size_t regex_set_match(const struct regex_set *s, struct str text, struct arena *a,
                                  size_t **ret)
{
    re2::StringPiece piece(text.n > 0 ? text.p : "", text.n);
    re2::RE2::Set::ErrorInfo error = {re2::RE2::Set::kNoError};
    std::vector<size_t> found;
    std::vector<int> hits;

    if (s->automaton != nullptr &&
        (s->automaton->Match(piece, &hits, &error) || error.kind == re2::RE2::Set::kNoError)) {
        for (int hit : hits)
            found.push_back(s->combined[(size_t)hit]);
    } else {
        match_individually(s, s->combined, text, found);
    }
    match_individually(s, s->individual, text, found);
    std::sort(found.begin(), found.end());
    *ret = (size_t *)arena_alloc_array(a, found.size(), sizeof(**ret));
    std::copy(found.begin(), found.end(), *ret);
    return found.size();
}
