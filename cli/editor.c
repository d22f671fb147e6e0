/* SPDX-License-Identifier: Apache-2.0 */
/* editor.c – lets the user change a text in their editor.
 * Owns the file while it is made. Knows processes. Does not know what the text is. */
#include "cli/editor.h"

#include <errno.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/limits.h"
#include "base/mem.h"
#include "base/strbuf.h"
#include "base/sys/environ.h"
#include "base/sys/fsx.h"

#define WORDS_MAX 32u

extern char **environ;

static enum err_code write_file(const char *text, char **path_out, struct err *err)
{
    const char *folder = environ_nonempty("TMPDIR");
    AUTO_FREE char *path =
        mem_printf("%s/winnow-edit-XXXXXX", folder != NULL ? folder : "/tmp");
    int fd = mkstemp(path);
    if (fd < 0) {
        return err_set_errno(err, errno, "cannot create '%s'", path);
    }
    enum err_code code = fsx_write_all(fd, text, strlen(text), err);
    IGNORE_ERR(close(fd), "it is read back");
    *path_out = mem_take(&path);
    return code;
}

/* Words of the command, the path behind them; argv has WORDS_MAX + 2 places. */
static void split(char *command, char *path, char **argv)
{
    size_t len = 0;
    char *rest = command;
    while (len < WORDS_MAX) {
        rest += strspn(rest, " \t");
        if (*rest == '\0') {
            break;
        }
        argv[len++] = rest;
        rest += strcspn(rest, " \t");
        if (*rest != '\0') {
            *rest++ = '\0';
        }
    }
    argv[len] = path;
    argv[len + 1] = NULL;
}

static enum err_code run(char *path, struct err *err)
{
    const char *chosen = environ_nonempty("VISUAL");
    chosen = chosen != NULL ? chosen : environ_nonempty("EDITOR");
    AUTO_FREE char *command = mem_strdup(chosen != NULL ? chosen : "vi");
    char *argv[WORDS_MAX + 2];
    split(command, path, argv);
    pid_t pid = 0;
    int status = 0;
    int rc = posix_spawnp(&pid, argv[0], NULL, NULL, argv, environ);
    if (rc != 0) {
        return err_set_errno(err, rc, "cannot run the editor '%s'", argv[0]);
    }
    while (waitpid(pid, &status, 0) < 0) {
        if (errno != EINTR) {
            return err_set_errno(err, errno, "cannot wait for the editor");
        }
    }
    if (!WIFEXITED(status) || WEXITSTATUS(status) != 0) {
        return err_set(err, ERR_IO, "the editor '%s' failed", argv[0]);
    }
    return ERR_OK;
}

enum err_code
editor_run(const char *text, char **path_out, char **text_out, struct err *err)
{
    struct strbuf AUTO_STRBUF edited = STRBUF_INIT(YAML_BYTES_MAX);
    if (write_file(text, path_out, err) != ERR_OK || run(*path_out, err) != ERR_OK
        || fsx_read_text(*path_out, &edited, err) != ERR_OK) {
        return err->code;
    }
    *text_out = mem_strdup(strbuf_cstr(&edited));
    return ERR_OK;
}
