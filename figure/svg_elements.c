/* SPDX-License-Identifier: Apache-2.0 */
/* svg_elements.c – writes numbers, text and simple shapes as SVG. */
#include "figure/internal.h"

#include <math.h>

#include "base/printable.h"

double svg_round(double length)
{
    double rounded = round(length * 100) / 100;
    return rounded == 0 ? 0 : rounded; /* no -0 */
}

/* NULL if the character needs no replacement. */
static const char *replacement_of(uint32_t c)
{
    switch (c) {
    case '&':
        return "&amp;";
    case '<':
        return "&lt;";
    case '>':
        return "&gt;";
    case 0xFFFE: /* valid UTF-8, but forbidden in XML */
    case 0xFFFF:
        return "\xef\xbf\xbd";
    default:
        return NULL;
    }
}

void svg_escape(const char *text, struct strbuf *out)
{
    AUTO_STRBUF struct strbuf valid = STRBUF_INIT(SIZE_MAX / 2);
    printable_add(str_from(text), "", &valid);
    for (struct str rest = strbuf_str(&valid); rest.len > 0;) {
        struct str one = str_sub(rest, 0, str_utf8_len(rest));
        const char *replacement = replacement_of(str_code_point(one));
        strbuf_add_str(out, replacement != NULL ? str_from(replacement) : one);
        rest = str_sub(rest, one.len, rest.len);
    }
}

void svg_path_to(char command, struct figure_point at, struct strbuf *out)
{
    strbuf_addf(out, "%c%g %g", command, svg_round(at.x), svg_round(at.y));
}

void svg_rect(struct svg_rect rect, const char *attributes, struct strbuf *out)
{
    strbuf_addf(out, "<rect x=\"%g\" y=\"%g\" width=\"%g\" height=\"%g\"%s%s/>\n",
                svg_round(rect.left), svg_round(rect.top), svg_round(rect.width),
                svg_round(rect.height), attributes[0] != '\0' ? " " : "", attributes);
}

/* Baselines are computed here, because renderers disagree on dominant-baseline. */
static void
open_text(struct svg_place place, double offset, double font_size, struct strbuf *out)
{
    static const char *const anchors[] = { [SVG_START] = "",
                                           [SVG_MIDDLE] = " text-anchor=\"middle\"",
                                           [SVG_END] = " text-anchor=\"end\"" };
    double x = svg_round(place.at.x);
    strbuf_addf(out, "<text x=\"%g\" y=\"%g\"%s", x,
                svg_round(place.at.y + offset + SVG_BASELINE_SHIFT * font_size),
                anchors[place.anchor]);
    if (font_size != SVG_FONT_SIZE) {
        strbuf_addf(out, " font-size=\"%g\"", font_size);
    }
    if (place.rotation != 0) {
        strbuf_addf(out, " transform=\"rotate(%d %g %g)\"", place.rotation, x,
                    svg_round(place.at.y));
    }
    strbuf_addc(out, '>');
}

void svg_label(const struct label *label, struct svg_place place, struct strbuf *out)
{
    double line_height = label_line_height(label->font_size);
    double first = (line_height - label_height(label)) / 2;
    for (size_t i = 0; i < label->lines.len; i++) {
        open_text(place, first + (double)i * line_height, label->font_size, out);
        svg_escape(label->lines.ptr[i], out);
        strbuf_adds(out, "</text>\n");
    }
}

void svg_tick_label(const struct tick_label *label,
                    struct svg_place place,
                    struct strbuf *out)
{
    open_text(place, 0, SVG_FONT_SIZE, out);
    strbuf_adds(out, label->text);
    if (label->exponent[0] != '\0') {
        strbuf_addf(out, "<tspan dy=\"-3\" font-size=\"%g\">%s</tspan>",
                    SVG_FONT_SIZE * TICK_EXPONENT_SIZE, label->exponent);
    }
    strbuf_adds(out, "</text>\n");
}
