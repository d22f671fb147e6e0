/* SPDX-License-Identifier: Apache-2.0 */
/* test_shell_text.c – values in a shell's text, read back by bash itself. */
#include "tests/lib/test.h"

#include "base/shell_word.h"
#include "base/strbuf.h"
#include "core/spec/shell_arguments.h"
#include "core/spec/shell_text.h"

#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* Each would run something, end a quote or become several words if it were read as
 * code.
 */
static const char *const hostile[] = {
    "",
    "a b",
    "$(echo pwned)",
    "`echo pwned`",
    "'; echo pwned; '",
    "\"; echo pwned; \"",
    "\\",
    "\\'; echo pwned #",
    "$HOME ${HOME} $$ $((1+1))",
    "* ? [a-z] ~ !! {a,b}",
    "& echo pwned &",
    "line\necho pwned\n",
    "# no comment",
    "a[$(echo pwned >&2)]",
    "--flag=x'y\"z",
    "ünï ❄",
};

/* The text with the value for each '@'; false where it is refused. */
static bool fill(const char *text, const char *value, struct strbuf *out)
{
    struct shell_scan scan = { .at = SHELL_BARE };
    struct str rest = str_from(text);
    struct str part;
    for (bool first = true; str_split_next(&rest, '@', &part); first = false) {
        if (!first && !shell_quote(shell_scan_value(&scan), str_from(value), out)) {
            return false;
        }
        shell_scan_text(&scan, part);
        strbuf_add_str(out, part);
    }
    return true;
}

static void run_bash(const char *script, struct strbuf *out)
{
    int fds[2];
    char buf[4096];
    assert_int_equal(pipe(fds), 0);
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        dup2(fds[1], STDOUT_FILENO);
        dup2(fds[1], STDERR_FILENO);
        execl("/bin/bash", "bash", "-c", script, "bash", NULL);
        _exit(127);
    }
    close(fds[1]);
    ssize_t n = 0;
    while ((n = read(fds[0], buf, sizeof buf)) > 0) {
        strbuf_add(out, buf, (size_t)n);
    }
    close(fds[0]);
    int status = 0;
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_int_equal(status, 0);
}

static void bash_reads_back_what_was_meant(void **)
{
    static const struct {
        const char *text; /* '@' is the value */
        const char *out;
    } table[] = {
        { "printf '<%s>' @ x", "<@><x>" },
        { "printf '<%s>' a@b", "<a@b>" },
        { "printf '<%s>' \"a @ b\"", "<a @ b>" },
        { "printf '<%s>' 'a @ b'", "<a @ b>" },
        { "printf '<%s>' '@'\"@\"@", "<@@@>" },
        { "printf '<%s>' 'it'\\''s' \"\\\"\" @", "<it's><\"><@>" },
        { "x=@; printf '<%s>' \"$x\" \"${HOME}\" > /dev/null; printf '<%s>' @", "<@>" },
        { "# it's a comment\nprintf '<%s>' @", "<@>" },
        { "printf '<%s>' \\\n  @ | cat", "<@>" },
        { "(printf '<%s>' @) && if [ @ = x ]; then echo; fi", "<@>" },
        { "printf '<%s>' \"$(printf a)\"", "<a>" },
        { "printf '<%s>' $(printf '%s' a) $$ >/dev/null; printf '<%s>' @", "<@>" },
        { "cat <<< @ | tr -d '\\n'", NULL },
        { "for i in 1 2; do printf '<%s>' @; done", "<@><@>" },
        { "bash train.sh 2>/dev/null; printf '<%s>' -c @", "<-c><@>" },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        for (size_t k = 0; k < ARRAY_LEN(hostile); k++) {
            struct strbuf AUTO_STRBUF script = STRBUF_INIT(10000);
            struct strbuf AUTO_STRBUF got = STRBUF_INIT(10000);
            struct strbuf AUTO_STRBUF wanted = STRBUF_INIT(10000);
            assert_true(fill(table[i].text, hostile[k], &script));
            run_bash(strbuf_cstr(&script), &got);
            for (const char *c = table[i].out; c != NULL && *c != '\0'; c++) {
                strbuf_add(&wanted, *c == '@' ? hostile[k] : c,
                           *c == '@' ? strlen(hostile[k]) : 1);
            }
            if (table[i].out != NULL
                && strcmp(strbuf_cstr(&got), strbuf_cstr(&wanted)) != 0) {
                fail_msg("%s: got %s", strbuf_cstr(&script), strbuf_cstr(&got));
            }
            assert_null(strstr(strbuf_cstr(&got), "\npwned"));
        }
    }
}

/* Where bash reads data as code again only harmless values may stand. */
static void uncertain_places_take_plain_values_only(void **)
{
    static const char *const table[] = {
        "eval @",
        "echo `echo @`",
        "echo \"$(echo @)\"",
        "echo $((@ + 1))",
        "((x = @))",
        "echo $[@]",
        "[[ @ -eq 1 ]]",
        "a[@]=1",
        "declare -i x=@",
        "let x=@",
        "unset @",
        "cat <<EOF\n@\nEOF",
        "echo $'@'",
        "echo ${x:-@}",
        "echo \\@",
        "echo \"\\@\"",
        "echo # @\nx",
        "bash -c \"echo @\" | cat",
        "/bin/bash -eo pipefail -c \"echo @\" | cat",
        "sh -e -c 'echo @'; x",
        "env A=1 dash --rcfile x -lc @ | cat",
        "ssh host echo @ | cat",
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        struct strbuf AUTO_STRBUF script = STRBUF_INIT(10000);
        if (fill(table[i], "a b", &script) || fill(table[i], "$(x)", &script)) {
            fail_msg("%s: %s", table[i], strbuf_cstr(&script));
        }
        strbuf_reset(&script);
        assert_true(fill(table[i], "1e-05", &script));
    }
    struct shell_scan scan = { .at = SHELL_BARE };
    shell_scan_text(&scan, STR_LIT("echo $"));
    assert_int_equal(shell_scan_value(&scan), SHELL_DOLLAR);
}

static void programs_need_no_shell(void **)
{
    static const char *const without[] = {
        "",
        "python train.py --lr {lr} -c {config}",
        "python train.py \\\n  --lr {lr}",
        "  ./run --name='{x}; $y' \"a|b\" --pair a,b:c=d@e%f\n",
        "run '{{\"a\": {x}}}' a\\ b",
        "run {x",
        "run 'a",
        "{program} x",
    };
    static const char *const with[] = {
        "a | b",       "a > b",       "a && b",
        "a; b",        "a\nb",        "a $HOME",
        "a \"$HOME\"", "a `b`",       "a *.csv",
        "a ~/x",       "a \"`b`\"",   "A=1 python x",
        "cd a",        "echo hi",     "exec python x",
        "a {{b,c}}",   "a # comment", "time run",
        "source env",  "a ?",         "if a; then b; fi",
        "a {x} {{}}",  "! a",         ". env",
        "a x[1]",
    };
    for (size_t i = 0; i < ARRAY_LEN(without); i++) {
        if (shell_needed(str_from(without[i]))) {
            fail_msg("needs a shell: %s", without[i]);
        }
    }
    for (size_t i = 0; i < ARRAY_LEN(with); i++) {
        if (!shell_needed(str_from(with[i]))) {
            fail_msg("needs no shell: %s", with[i]);
        }
    }
}

/* What bash prints when "--resume 'a b'" is appended; nullptr: the text is refused. */
static void appended_arguments_reach_the_program(void **)
{
#define SHOW "/usr/bin/printf '<%s>' x"
    static const struct {
        const char *text, *printed;
    } cases[] = {
        { SHOW, "<x><--resume><a b>" },
        { "cd / && A=1 " SHOW " 2>&1 # it's; done\n", "<x><--resume><a b>" },
        { "p=$(/bin/echo ')'; /bin/true)\n/bin/true\nexec " SHOW
          " \\\n $(/bin/echo y)z$p\n",
          "<x><yz)><--resume><a b>" },
        { SHOW " \"$@\" | /bin/cat", "<x><--resume><a b>" },
        { SHOW " \"$0\" \"$1\"", "<x><--resume><a b>" },
        { SHOW " | /bin/cat", nullptr },
        { SHOW "; echo done", nullptr },
        { "/bin/true && " SHOW, nullptr },
        { "if true; then " SHOW "; fi", nullptr },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        const char *words[] = { "bash", "-e", "-c", cases[i].text };
        struct shell_forward forward;
        assert_code(shell_forward_find(words, ARRAY_LEN(words), &forward, nullptr),
                    cases[i].printed != nullptr ? ERR_OK : ERR_INVALID);
        if (cases[i].printed == nullptr) {
            continue;
        }
        AUTO_STRBUF struct strbuf line = STRBUF_INIT(1000);
        AUTO_STRBUF struct strbuf printed = STRBUF_INIT(1000);
        strbuf_adds(&line, "bash -c ");
        shell_word_add(text_or(forward.text, cases[i].text), "\n", &line);
        strbuf_addf(&line, " %s --resume 'a b'",
                    forward.needs_name ? SHELL_FORWARD_NAME : "");
        run_bash(strbuf_cstr(&line), &printed);
        assert_string_equal(strbuf_cstr(&printed), cases[i].printed);
        mem_free(forward.text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(bash_reads_back_what_was_meant),
        TEST(uncertain_places_take_plain_values_only),
        TEST(programs_need_no_shell),
        TEST(appended_arguments_reach_the_program),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
