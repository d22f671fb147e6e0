/* SPDX-License-Identifier: Apache-2.0 */
/* rest.c – see curl.h.
 * Owns a folder for answers. Knows curl's configuration files, MLflow's variables for
 * who asks, and the form of its errors. Does not know what is asked. */
#include "mlflow/rest.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/mem.h"
#include "base/num.h"
#include "base/sys/command.h"
#include "base/sys/fsx.h"

/* A history of a million points. */
#define JSON_MAX ((size_t)256 * 1024 * 1024)
/* What MLflow nests, and a little. */
#define JSON_DEPTH 24
/* Of one call. */
#define CONFIG_BYTES_MAX ((size_t)32 * 1024 * 1024)
/* A page of a large store takes its server a minute; who sends nothing for so long is
 * given up. */
#define SILENCE_S "300"
#define ALL_MS    ((int64_t)6 * 3600 * 1000)

struct curl {
    char *url;                           /* without a slash at its end */
    char *dir;                           /* answers lie there, by their numbers */
    char *auth;                          /* lines of configuration; secret */
    size_t len;                          /* answers of the last call */
    unsigned status[CURL_QUESTIONS_MAX]; /* 0: none came */
    char *trouble;                       /* why, of the first that did not come */
};

void curl_question_fini(struct curl_question *question)
{
    mem_free(question->path);
    mem_free(question->body);
    *question = (struct curl_question){ .path = NULL };
}

/* ---- configuration ---- */

/* `name = "value"`: nothing in a value can end it. */
static void add_option(struct strbuf *out, const char *name, const char *value)
{
    strbuf_addf(out, "%s = \"", name);
    for (const char *c = value; *c != '\0'; c++) {
        if (*c == '\n' || *c == '\r') {
            strbuf_adds(out, *c == '\n' ? "\\n" : "\\r");
        } else {
            strbuf_adds(out, *c == '"' || *c == '\\' ? "\\" : "");
            strbuf_addc(out, *c);
        }
    }
    strbuf_adds(out, "\"\n");
}

static const char *variable(const char *name)
{
    /* Nothing in this program changes the environment after start. */
    /* NOLINTNEXTLINE(concurrency-mt-unsafe) */
    const char *text = getenv(name);
    return text != NULL && text[0] != '\0' ? text : NULL;
}

static char *read_auth(void)
{
    const char *token = variable("MLFLOW_TRACKING_TOKEN");
    const char *user = variable("MLFLOW_TRACKING_USERNAME");
    const char *password = variable("MLFLOW_TRACKING_PASSWORD");
    const char *insecure = variable("MLFLOW_TRACKING_INSECURE_TLS");
    const char *certificate = variable("MLFLOW_TRACKING_SERVER_CERT_PATH");
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(CONFIG_BYTES_MAX);
    if (user != NULL) {
        AUTO_FREE char *both =
            mem_printf("%s:%s", user, password != NULL ? password : "");
        add_option(&out, "user", both);
    } else if (token != NULL) {
        add_option(&out, "oauth2-bearer", token);
    }
    if (insecure != NULL && strcmp(insecure, "true") == 0) {
        strbuf_adds(&out, "insecure\n");
    }
    if (certificate != NULL) {
        add_option(&out, "cacert", certificate);
    }
    return mem_strdup(strbuf_cstr(&out));
}

static void add_question(const struct curl *curl,
                         const struct curl_question *question,
                         size_t at,
                         struct strbuf *out)
{
    AUTO_FREE char *url = mem_printf("%s%s", curl->url, question->path);
    AUTO_FREE char *file = mem_printf("%s/%zu", curl->dir, at);
    AUTO_FREE char *said = mem_printf("%zu %%{http_code} %%{errormsg}\\n", at);
    strbuf_adds(out, at > 0 ? "next\n" : "");
    add_option(out, "url", url);
    add_option(out, "output", file);
    strbuf_addf(out, "write-out = \"%s\"\n", said);
    strbuf_adds(out,
                "globoff\nlocation\nmax-redirs = 5\ncompressed\nretry = 2\n"
                "proto = \"=http,https\"\nproto-redir = \"=http,https\"\n"
                "connect-timeout = 20\nspeed-limit = 1\nspeed-time = " SILENCE_S "\n");
    strbuf_adds(out, curl->auth);
    if (question->body != NULL) {
        add_option(out, "header", "Content-Type: application/json");
        add_option(out, "data-raw", question->body);
    }
}

/* ---- asking ---- */

static void forget_answers(struct curl *curl)
{
    for (size_t i = 0; i < curl->len; i++) {
        AUTO_FREE char *file = mem_printf("%s/%zu", curl->dir, i);
        unlink(file);
        curl->status[i] = 0;
    }
    curl->len = 0;
    mem_free(mem_take(&curl->trouble));
}

/* "NUMBER STATUS WHY" of each answer, in any order. */
static void read_outcomes(struct curl *curl, struct str said)
{
    struct str line;
    while (str_split_next(&said, '\n', &line)) {
        struct str number;
        struct str status;
        uint64_t at = 0;
        uint64_t code = 0;
        if (str_split_next(&line, ' ', &number) && str_split_next(&line, ' ', &status)
            && num_parse_u64(number, &at) == ERR_OK && at < curl->len
            && num_parse_u64(status, &code) == ERR_OK) {
            curl->status[at] = (unsigned)code;
            if (code == 0 && curl->trouble == NULL) {
                curl->trouble = mem_strndup(line.ptr, line.len);
            }
        }
    }
}

enum err_code curl_ask(struct curl *curl,
                       const struct curl_question *questions,
                       size_t len,
                       uint64_t bytes_max,
                       struct err *err)
{
    static const char *const argv[] = { "curl", "-q", "--config", "-", NULL };
    AUTO_STRBUF struct strbuf config = STRBUF_INIT(CONFIG_BYTES_MAX);
    AUTO_STRBUF struct strbuf said = STRBUF_INIT(JSON_BYTES_MAX);
    ASSERT(len <= CURL_QUESTIONS_MAX);
    forget_answers(curl);
    curl->len = len;
    strbuf_adds(&config, "silent\nparallel\nparallel-max = 8\n");
    for (size_t i = 0; i < len; i++) {
        add_question(curl, &questions[i], i, &config);
    }
    struct command command = { .argv = argv,
                               .input = strbuf_str(&config),
                               .timeout_ms = ALL_MS,
                               .file_bytes_max = bytes_max > 0 ? bytes_max : JSON_MAX };
    /* It fails when one of them does; which one stands in what it says. */
    struct err own = { 0 };
    enum err_code code = command_run(&command, &said, &own);
    if (code != ERR_OK && code != ERR_STATE) {
        return err_set(err, code, "%s", own.msg);
    }
    read_outcomes(curl, strbuf_str(&said));
    bool any = len == 0;
    for (size_t i = 0; i < len; i++) {
        any = any || curl->status[i] != 0;
    }
    return any ? ERR_OK
               : err_set(err, ERR_CLOSED, "no answer from the server: %s",
                         curl->trouble != NULL ? curl->trouble : own.msg);
}

/* ---- answers ---- */

static enum err_code code_of(unsigned status)
{
    return status == 401 || status == 403 ? ERR_DENIED
           : status == 404                ? ERR_NOTFOUND
           : status < 500                 ? ERR_INVALID
                                          : ERR_INTERNAL;
}

/* The body as text, as much of it as fits. */
static enum err_code
read_body(const struct curl *curl, size_t at, struct strbuf *text, struct err *err)
{
    AUTO_FREE char *file = mem_printf("%s/%zu", curl->dir, at);
    return fsx_exists(file) ? fsx_read_file(file, text, err)
                            : ERR_OK; /* an empty one */
}

static enum err_code check_status(const struct curl *curl, size_t at, struct err *err)
{
    unsigned status = curl->status[at];
    AUTO_JSON json_t *body = NULL;
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
    if (status == 0) {
        return err_set(err, ERR_IO, "the answer was cut off: %s",
                       curl->trouble != NULL ? curl->trouble : "too long");
    }
    if (status < 400) {
        return ERR_OK;
    }
    IGNORE_ERR(read_body(curl, at, &text, NULL), "then the number must do");
    IGNORE_ERR(json_parse(strbuf_cstr(&text), text.len, &body, NULL),
               "or it is a page");
    const char *words = json_string_value(json_object_get(body, "message"));
    return code_of(status) == ERR_DENIED
               ? err_set(err, ERR_DENIED,
                         "the server wants to know who asks (%u): set "
                         "MLFLOW_TRACKING_TOKEN, or _USERNAME and _PASSWORD",
                         status)
               : err_set(err, code_of(status), "the server says %u%s%s", status,
                         words != NULL ? ": " : "", words != NULL ? words : "");
}

/* Python writes some numbers as JSON does not have them. Appends the text with these as
 * texts. */
static void quote_numbers(struct str text, struct strbuf *out)
{
    static const char *const words[] = { "NaN", "-Infinity", "Infinity" };
    bool in_string = false;
    for (size_t i = 0; i < text.len; i++) {
        size_t len = 0;
        for (size_t w = 0; w < ARRAY_LEN(words) && !in_string && len == 0; w++) {
            struct str rest = str_sub(text, i, text.len);
            len = str_starts(rest, str_from(words[w])) ? strlen(words[w]) : 0;
        }
        if (len > 0) {
            strbuf_addf(out, "\"%.*s\"", (int)len, text.ptr + i);
            i += len - 1;
            continue;
        }
        bool escapes = in_string && text.ptr[i] == '\\';
        in_string = text.ptr[i] == '"' ? !in_string : in_string;
        strbuf_add(out, text.ptr + i, escapes && i + 1 < text.len ? 2 : 1);
        i += escapes ? 1 : 0;
    }
}

enum err_code curl_json(struct curl *curl, size_t at, json_t **out, struct err *err)
{
    static const struct json_limits limits = { .bytes = JSON_MAX, .depth = JSON_DEPTH };
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_MAX);
    AUTO_STRBUF struct strbuf quoted = STRBUF_INIT(JSON_MAX);
    enum err_code code = check_status(curl, at, err);
    if (code == ERR_OK) {
        code = read_body(curl, at, &text, err);
    }
    struct str body = strbuf_str(&text);
    if (str_find(body, STR_LIT("NaN")) < body.len
        || str_find(body, STR_LIT("Infinity")) < body.len) {
        quote_numbers(body, &quoted);
        body = strbuf_str(&quoted);
    }
    AUTO_JSON json_t *answer = NULL;
    if (code == ERR_OK) {
        code = json_parse_within(body, &limits, &answer, err);
    }
    if (code == ERR_OK && !json_is_object(answer)) {
        code = err_set(err, ERR_INVALID, "the answer is no object");
    }
    if (code == ERR_OK) {
        *out = mem_take(&answer);
    }
    return code == ERR_INVALID && curl->status[at] < 400
               ? err_wrap(err, "this is no server of MLflow")
               : code;
}

enum err_code curl_file(struct curl *curl, size_t at, int *fd_out, struct err *err)
{
    AUTO_FREE char *file = mem_printf("%s/%zu", curl->dir, at);
    enum err_code code = check_status(curl, at, err);
    if (code == ERR_OK) { /* curl makes no file for an empty answer */
        *fd_out = open(file, O_RDONLY | O_CREAT | O_CLOEXEC, 0600);
        code =
            *fd_out >= 0 ? ERR_OK : err_set_errno(err, errno, "cannot open '%s'", file);
    }
    return code;
}

void curl_escape(const char *text, struct strbuf *out)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyz"
                                "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~";
    for (const char *c = text; *c != '\0'; c++) {
        if (strchr(plain, *c) != NULL) {
            strbuf_addc(out, *c);
        } else {
            strbuf_addf(out, "%%%02X", (unsigned)(unsigned char)*c);
        }
    }
}

/* ---- life ---- */

enum err_code curl_open(const char *url, struct curl **out, struct err *err)
{
    static const char *const argv[] = { "curl", "--version", NULL };
    const struct command command = { .argv = argv, .timeout_ms = 10000 };
    const char *tmp = variable("TMPDIR");
    struct curl *curl = mem_alloc(sizeof *curl);
    size_t len = strlen(url);
    while (len > 0 && url[len - 1] == '/') {
        len--;
    }
    curl->url = mem_strndup(url, len);
    curl->auth = read_auth();
    curl->dir = fsx_path_join(tmp != NULL ? tmp : "/tmp", "winnow-XXXXXX");
    enum err_code code = command_run(&command, NULL, err);
    if (code == ERR_OK && mkdtemp(curl->dir) == NULL) {
        code = err_set_errno(err, errno, "cannot make folder '%s'", curl->dir);
    }
    if (code != ERR_OK) {
        curl->dir[0] = '\0';
        curl_close(curl);
        return code == ERR_NOTFOUND ? err_wrap(err, "servers are asked by curl") : code;
    }
    *out = curl;
    return ERR_OK;
}

void curl_close(struct curl *curl)
{
    if (curl == NULL) {
        return;
    }
    if (curl->dir[0] != '\0') {
        IGNORE_ERR(fsx_remove_tree(curl->dir, NULL), "only answers");
    }
    mem_free(curl->url);
    mem_free(curl->dir);
    mem_free(curl->auth);
    mem_free(curl->trouble);
    mem_free(curl);
}
