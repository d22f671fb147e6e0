/* SPDX-License-Identifier: Apache-2.0 */
/* table_text.c – a table of results for the terminal, Markdown and LaTeX. */
#include "core/table/table_text.h"

#include "base/base.h"
#include "base/display.h"
#include "base/json_reader.h"
#include "base/minmax.h"
#include "base/printable.h"

#define TEXT_INIT STRBUF_INIT(SIZE_MAX / 2)

struct style {
    void (*escape)(const char *clean, struct strbuf *out);
    const char *start, *between, *end; /* of a row's entries */
    const char *bold[2];
    bool bold_has_width;
    bool has_groups; /* as a row above the header */
};

struct printer {
    const json_t *table;
    struct style style;
    const json_t *groups;
    size_t columns, *widths;
    size_t kept, hidden; /* rows have the first columns, and skip the next ones */
    struct strbuf *out;
};

/* ---- text that stays text ---- */

static void escape_nothing(const char *clean, struct strbuf *out)
{
    strbuf_adds(out, clean);
}

static void escape_markdown(const char *clean, struct strbuf *out)
{
    for (const char *at = clean; *at != '\0'; at++) {
        strbuf_adds(out, strchr("\\`*_[]<>|&$~#", *at) != NULL ? "\\" : "");
        strbuf_addc(out, *at);
    }
}

/* After \\ and \midrule, "[" and "*" would be arguments. */
static const char *const latex_forms[][2] = {
    { "\\", "\\textbackslash{}" },
    { "~", "\\textasciitilde{}" },
    { "^", "\\textasciicircum{}" },
    { "<", "\\textless{}" },
    { ">", "\\textgreater{}" },
    { "|", "\\textbar{}" },
    { "[", "{[}" },
    { "*", "{*}" },
    { "--", "-{}-{}" },
    { "`", "\\textasciigrave{}" },
    { "\"", "\\texttt{\"}" },
    { "±", "$\\pm$" },
    { "–", "--" },
};

/* pdflatex has no Greek text, which is common in the names of methods. */
static bool add_greek(struct str text, struct strbuf *out)
{
    static const char *const names[] = {
        "alpha",     "beta", "gamma", "delta",    "epsilon", "zeta", "eta",
        "theta",     "iota", "kappa", "lambda",   "mu",      "nu",   "xi",
        "mathit{o}", "pi",   "rho",   "varsigma", "sigma",   "tau",  "upsilon",
        "phi",       "chi",  "psi",   "omega"
    };
    uint32_t index = display_code_point(text) - display_code_point(STR_LIT("α"));
    if (index < ARRAY_LEN(names)) {
        strbuf_addf(out, "$\\%s$", names[index]);
    }
    return index < ARRAY_LEN(names);
}

static void escape_latex(const char *clean, struct strbuf *out)
{
    for (struct str rest = str_from(clean); rest.len > 0;) {
        size_t used = add_greek(rest, out) ? strlen("α") : 0;
        for (size_t i = 0; i < ARRAY_LEN(latex_forms) && used == 0; i++) {
            if (str_starts(rest, str_from(latex_forms[i][0]))) {
                strbuf_adds(out, latex_forms[i][1]);
                used = strlen(latex_forms[i][0]);
            }
        }
        if (used == 0) {
            strbuf_adds(out, strchr("_%&#${}", rest.ptr[0]) != NULL ? "\\" : "");
            strbuf_addc(out, rest.ptr[used++]);
        }
        rest = str_sub(rest, used, rest.len);
    }
}

static void add_text(const struct style *style, const char *text, struct strbuf *out)
{
    AUTO_STRBUF struct strbuf clean = TEXT_INIT;
    printable_add(str_from(text), "", &clean);
    style->escape(strbuf_cstr(&clean), out);
}

/* ---- rows ---- */

/* `entry` is a title or an object. Returns its width. */
static size_t
add_entry(const struct style *style, const json_t *entry, struct strbuf *out)
{
    AUTO_STRBUF struct strbuf text = TEXT_INIT;
    const char *before = json_flag(entry, "best") ? style->bold[0] : "";
    const char *after = json_flag(entry, "best") ? style->bold[1] : "";
    add_text(style, text_or(json_string_value(entry), json_text(entry, "text")), &text);
    strbuf_addf(out, "%s%s%s", before, strbuf_cstr(&text), after);
    return display_width(strbuf_str(&text))
           + (style->bold_has_width ? strlen(before) + strlen(after) : 0);
}

/* Row 0 is the header; NULL after the last. */
static const json_t *row_at(const struct printer *p, size_t i)
{
    return i == 0
               ? json_object_get(p->table, p->groups != NULL ? "subheader" : "header")
               : json_array_get(json_object_get(p->table, "rows"), i - 1);
}

static struct printer
printer_begin(const json_t *table, struct style style, struct strbuf *out)
{
    struct printer p = { table, style,
                         .groups =
                             style.has_groups ? json_object_get(table, "groups") : NULL,
                         .columns = json_array_size(json_object_get(table, "header")),
                         .out = out };
    p.widths = mem_alloc_array(p.columns + 1, sizeof *p.widths);
    for (size_t i = 0; row_at(&p, i) != NULL; i++) {
        AUTO_STRBUF struct strbuf unused = TEXT_INIT;
        for (size_t k = 0; k < p.columns; k++) {
            size_t width = add_entry(&style, json_array_get(row_at(&p, i), k), &unused);
            p.widths[k] = MAX_OF(width, p.widths[k]);
        }
    }
    return p;
}

static void printer_fini(struct printer *p)
{
    mem_free(p->widths);
}

/* `rule` follows the header. */
static void add_rows(const struct printer *p, const char *rule)
{
    for (size_t i = 0; row_at(p, i) != NULL; i++) {
        for (size_t k = 0; k < p->columns; k += k + 1 == p->kept ? p->hidden + 1 : 1) {
            strbuf_adds(p->out, k == 0 ? p->style.start : p->style.between);
            size_t width =
                add_entry(&p->style, json_array_get(row_at(p, i), k), p->out);
            bool ends_line = k + 1 == p->columns && p->style.end[0] == '\0';
            strbuf_addf(p->out, "%*s", ends_line ? 0 : (int)(p->widths[k] - width), "");
        }
        strbuf_addf(p->out, "%s\n%s", p->style.end, i == 0 ? rule : "");
    }
}

static void add_notes(const struct printer *p, const char *before, const char *after)
{
    const json_t *notes = json_object_get(p->table, "notes");
    for (size_t i = 0; i < json_array_size(notes); i++) {
        strbuf_adds(p->out, before);
        add_text(&p->style, json_string_value(json_array_get(notes, i)), p->out);
        strbuf_adds(p->out, after);
    }
}

static void add_caption(const struct printer *p)
{
    add_text(&p->style, json_text(p->table, "caption"), p->out);
    add_text(&p->style,
             p->style.bold[0][0] != '\0' ? json_text(p->table, "bold_caption") : "",
             p->out);
}

/* Widens the last column of a group whose title does not fit. */
static void add_plain_groups(struct printer *p)
{
    for (size_t i = 0, column = 0; i < json_array_size(p->groups); i++) {
        const json_t *group = json_array_get(p->groups, i);
        size_t used = add_entry(&p->style, group, p->out) + strlen(p->style.between);
        size_t room = 0;
        for (json_int_t k = 0; k < json_int(group, "span") && column < p->columns;
             k++) {
            room += p->widths[column++] + strlen(p->style.between);
        }
        if (used > room && column > 0) {
            p->widths[column - 1] += used - room;
            room = used;
        }
        if (column < p->columns) {
            strbuf_addf(p->out, "%*s%s", (int)(room - used), "", p->style.between);
        }
    }
    strbuf_adds(p->out, p->groups != NULL ? "\n" : "");
}

static void add_latex_groups(const struct printer *p)
{
    AUTO_STRBUF struct strbuf rules = TEXT_INIT;
    long long column = 0;
    for (size_t i = 0; i < json_array_size(p->groups); i++) {
        long long span = json_int(json_array_get(p->groups, i), "span");
        strbuf_addf(p->out, "%s\\multicolumn{%lld}{c}{", i > 0 ? " & " : "", span);
        add_entry(&p->style, json_array_get(p->groups, i), p->out);
        strbuf_addc(p->out, '}');
        if (i > 0) {
            strbuf_addf(&rules, "\\cmidrule(lr){%lld-%lld}", column + 1, column + span);
        }
        column += span;
    }
    if (p->groups != NULL) {
        strbuf_addf(p->out, " \\\\\n%s\n", strbuf_cstr(&rules));
    }
}

static size_t width_of(const struct printer *p, size_t first, size_t end)
{
    size_t width = 0;
    for (size_t k = first; k < end; k++) {
        width += p->widths[k] + strlen(p->style.between);
    }
    return width;
}

/* One block of columns after the other, each beginning with the labels of the rows, or
 * with the first if they are wide. */
static void add_blocks(struct printer *p, size_t room)
{
    size_t columns = p->columns;
    size_t labels = (size_t)json_int(p->table, "labels");
    p->kept = labels > 0 && labels < columns && width_of(p, 0, labels) <= room / 2
                  ? labels
                  : 1;
    for (size_t first = p->kept; first < columns; first = p->columns) {
        p->hidden = first - p->kept;
        p->columns = first + 1;
        while (p->columns < columns
               && width_of(p, 0, p->kept) + width_of(p, first, p->columns + 1)
                      <= room) {
            p->columns++;
        }
        strbuf_adds(p->out, p->hidden > 0 ? "\n" : "");
        add_rows(p, "");
    }
}

void table_text_plain(const json_t *table,
                      bool has_bold,
                      size_t width,
                      struct strbuf *out)
{
    struct style style = { escape_nothing,
                           "",
                           "   ",
                           "",
                           { has_bold ? "\033[1m" : "", has_bold ? "\033[0m" : "" },
                           false,
                           true };
    CLEANUP(printer_fini) struct printer p = printer_begin(table, style, out);
    add_caption(&p);
    strbuf_addc(out, '\n');
    if (width == 0 || p.columns < 2
        || width_of(&p, 0, p.columns) <= width + strlen(style.between)) {
        add_plain_groups(&p);
        add_rows(&p, "");
    } else {
        style.between = "  ";
        style.has_groups = false;
        CLEANUP(printer_fini) struct printer narrow = printer_begin(table, style, out);
        add_blocks(&narrow, width + strlen(style.between));
    }
    add_notes(&p, "", "\n");
}

void table_text_markdown(const json_t *table, struct strbuf *out)
{
    const struct style style = { escape_markdown, "| ", " | ", " |",
                                 { "**", "**" },  true, false };
    CLEANUP(printer_fini) struct printer p = printer_begin(table, style, out);
    AUTO_STRBUF struct strbuf rule = TEXT_INIT;
    for (size_t k = 0; k < p.columns; k++) {
        strbuf_adds(&rule,
                    k < (size_t)json_int(table, "labels") ? "| --- " : "| ---: ");
    }
    strbuf_adds(&rule, "|\n");
    add_caption(&p);
    strbuf_adds(out, "\n\n");
    add_rows(&p, strbuf_cstr(&rule));
    add_notes(&p, "\n", "\n");
}

void table_text_latex(const json_t *table, struct strbuf *out)
{
    const struct style style = { escape_latex,         "",   " & ", " \\\\",
                                 { "\\textbf{", "}" }, true, true };
    CLEANUP(printer_fini) struct printer p = printer_begin(table, style, out);
    strbuf_adds(
        out, "% needs \\usepackage{booktabs}\n\\begin{table}\n\\centering\n\\caption{");
    add_caption(&p);
    add_notes(&p, "; ", "");
    strbuf_adds(out, "}\n\\smallskip\n\\begin{tabular}{");
    for (size_t k = 0; k < p.columns || k == 0; k++) {
        strbuf_addc(out, k < (size_t)json_int(table, "labels") ? 'l' : 'r');
    }
    strbuf_adds(out, "}\n\\toprule\n");
    add_latex_groups(&p);
    add_rows(&p, "\\midrule\n");
    strbuf_adds(out, "\\bottomrule\n\\end{tabular}\n\\end{table}\n");
}
