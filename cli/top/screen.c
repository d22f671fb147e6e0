/* SPDX-License-Identifier: Apache-2.0 */
/* screen.c – the ncurses back end: colours, locale and key codes. */
#include "cli/top/internal.h"

#define NCURSES_WIDECHAR 1
#include <locale.h>
#include <ncurses.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <term.h>
#include <unistd.h>
#include <wctype.h>

#include "base/sys/environ.h"
#include "base/sys/fsx.h"

/* Wait for the rest of an escape sequence; enough even on slow connections. */
#define ESCAPE_MS 50

static SCREEN *screen;
static locale_t utf8;

/* ncurses needs a UTF-8 locale, whatever the environment specifies. Only this thread's
 * character handling changes, not the format of numbers. */
static void locale_begin(void)
{
    static const char *const names[] = { "C.UTF-8", "en_US.UTF-8" };
    for (size_t i = 0; i < ARRAY_LEN(names) && utf8 == (locale_t)0; i++) {
        utf8 = newlocale(LC_CTYPE_MASK, names[i], (locale_t)0);
    }
    if (utf8 != (locale_t)0) {
        uselocale(utf8);
    }
}

static void locale_end(void)
{
    if (utf8 != (locale_t)0) {
        uselocale(LC_GLOBAL_LOCALE);
        freelocale(utf8);
        utf8 = (locale_t)0;
    }
}

/* Signals that dump core; the terminal is restored first. */
static const int fatal[] = { SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGQUIT };

static void on_fatal(int number)
{
    /* Not async-signal-safe, but the process is about to die anyway. */
    (void)endwin(); /* NOLINT(bugprone-signal-handler) */
    (void)raise(number);
}

static void catch_fatal(bool on)
{
    struct sigaction action = { .sa_flags = (int)(SA_RESETHAND | SA_NODEFER) };
    action.sa_handler = on ? on_fatal : SIG_DFL;
    sigemptyset(&action.sa_mask);
    for (size_t i = 0; i < ARRAY_LEN(fatal); i++) {
        (void)sigaction(fatal[i], &action, NULL);
    }
}

static const struct appearance {
    short colour; /* -1: the terminal's own */
    attr_t attributes;
} appearances[STYLE_NR] = {
    [STYLE_PLAIN] = { -1, A_NORMAL },         [STYLE_BAR] = { -1, A_REVERSE },
    [STYLE_TITLE] = { -1, A_BOLD },           [STYLE_FAINT] = { -1, A_DIM },
    [STYLE_GOOD] = { COLOR_GREEN, A_NORMAL }, [STYLE_BAD] = { COLOR_RED, A_NORMAL },
    [STYLE_ODD] = { COLOR_YELLOW, A_NORMAL }, [STYLE_CHOSEN] = { -1, A_REVERSE },
    [STYLE_CURVE] = { COLOR_CYAN, A_NORMAL },
};

static void begin_colours(void)
{
    if (has_colors() && start_color() == OK && use_default_colors() == OK) {
        for (int i = 0; i < STYLE_NR; i++) {
            (void)init_pair((short)(i + 1), appearances[i].colour, -1);
        }
    }
}

/* The portable archive and the wheel ship terminfo files, because their ncurses cannot
 * read those of most systems. */
static void find_descriptions(void)
{
    static const char *const places[] = { "lib/terminfo",
                                          "../share/winnow/lib/terminfo" };
    AUTO_FREE char *exe = NULL;
    if (fsx_real_path("/proc/self/exe", &exe, NULL) != ERR_OK) {
        return;
    }
    *strrchr(exe, '/') = '\0';
    for (size_t i = 0; i < ARRAY_LEN(places); i++) {
        AUTO_FREE char *folder = fsx_path_join(exe, places[i]);
        if (fsx_exists(folder)) {
            /* No other thread runs yet. */
            /* NOLINTNEXTLINE(concurrency-mt-unsafe) */
            (void)setenv("TERMINFO_DIRS", folder, 0);
        }
    }
}

bool screen_open(void)
{
    if (isatty(STDIN_FILENO) != 1 || isatty(STDOUT_FILENO) != 1) {
        return false;
    }
    find_descriptions();
    locale_begin();
    screen = newterm(NULL, stdout, stdin);
    if (screen == NULL
        && str_starts(str_from(environ_or("TERM", NULL)), STR_LIT("xterm-"))) {
        screen = newterm("xterm", stdout, stdin); /* fall back to plain xterm */
    }
    if (screen == NULL) {
        locale_end();
        return false;
    }
    if (cursor_address == NULL) {
        screen_close();
        return false;
    }
    catch_fatal(true);
    begin_colours();
    (void)cbreak();
    (void)noecho();
    (void)nonl();
    (void)curs_set(0);
    (void)set_escdelay(ESCAPE_MS);
    (void)keypad(stdscr, TRUE);
    (void)nodelay(stdscr, TRUE);
    return true;
}

void screen_close(void)
{
    (void)endwin();
    catch_fatal(false);
    delscreen(screen);
    screen = NULL;
    locale_end();
}

void screen_size(int *rows, int *cols)
{
    struct winsize size = {};
    if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 0
        && size.ws_col > 0 && (size.ws_row != LINES || size.ws_col != COLS)) {
        (void)resizeterm(size.ws_row, size.ws_col);
    }
    *rows = LINES;
    *cols = COLS;
}

/* ncurses decodes UTF-8 only with a process-wide locale, so pass wide characters. */
static void add_wide(struct str text)
{
    wchar_t wide[256];
    int len = 0;
    while (text.len > 0) {
        size_t bytes = str_utf8_len(text);
        wint_t code = display_code_point(text);
        wide[len++] = iswprint(code) != 0 ? (wchar_t)code : L' ';
        text = str_sub(text, bytes > 0 ? bytes : 1, text.len);
        if (len == (int)ARRAY_LEN(wide) || text.len == 0) {
            (void)addnwstr(wide, len);
            len = 0;
        }
    }
}

static void draw_row(const struct canvas *canvas, int row)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT((size_t)1024 * 1024);
    const struct canvas_cell *cells =
        canvas->cells + (size_t)row * (size_t)canvas->cols;
    for (int from = 0, to = 0; from < canvas->cols; from = to) {
        const struct appearance *look = &appearances[cells[from].style];
        while (to < canvas->cols && cells[to].style == cells[from].style) {
            to++;
        }
        strbuf_reset(&text);
        canvas_text(canvas, row, from, to, &text);
        (void)attr_set(look->attributes, (short)(cells[from].style + 1), NULL);
        (void)move(row, from);
        add_wide(strbuf_str(&text));
    }
}

void screen_draw(const struct canvas *canvas, bool force)
{
    (void)clearok(curscr, force);
    for (int row = 0; row < canvas->rows; row++) {
        draw_row(canvas, row);
    }
    (void)refresh();
}

uint32_t screen_key(void)
{
    static const struct {
        wint_t code;
        enum top_key key;
    } keys[] = {
        { KEY_UP, TOP_KEY_UP },         { KEY_DOWN, TOP_KEY_DOWN },
        { KEY_LEFT, TOP_KEY_LEFT },     { KEY_RIGHT, TOP_KEY_RIGHT },
        { KEY_PPAGE, TOP_KEY_PAGE_UP }, { KEY_NPAGE, TOP_KEY_PAGE_DOWN },
        { KEY_HOME, TOP_KEY_HOME },     { KEY_END, TOP_KEY_END },
        { KEY_ENTER, TOP_KEY_ENTER },   { KEY_BACKSPACE, TOP_KEY_ERASE },
        { KEY_BTAB, TOP_KEY_LEFT },
    };
    wint_t code = 0;
    int kind = get_wch(&code);
    while (kind == KEY_CODE_YES) {
        for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
            if (keys[i].code == code) {
                return keys[i].key;
            }
        }
        kind = get_wch(&code); /* skip unsupported keys */
    }
    if (kind != OK) {
        return 0;
    }
    return code == '\r' || code == '\n'   ? TOP_KEY_ENTER
           : code == 0x7f || code == '\b' ? TOP_KEY_ERASE
           : code == 0x1b                 ? TOP_KEY_ESCAPE
           : code == '\t'                 ? TOP_KEY_TAB
                                          : (uint32_t)code;
}
