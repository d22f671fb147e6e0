/* SPDX-License-Identifier: Apache-2.0 */
/* credentials.c – finds credentials and runs a credential_process. A source that
 * needs another AWS service is rejected at its place in the order of sources:
 * skipping it would sign with a different identity than the AWS tools. */
#include "store/s3/internal.h"

#include "base/json_reader.h"
#include "base/sys/clock.h"
#include "base/sys/command.h"
#include "base/sys/environ.h"

#define PROCESS_TIMEOUT_MS ((int64_t)30 * MS_PER_S)
#define PROCESS_BYTES_MAX  ((size_t)64 * 1024)
/* Credentials are renewed this long before they expire, or at half their lifetime. */
#define RENEW_LEAD_MS ((int64_t)10 * 60 * MS_PER_S)

void aws_credentials_fini(struct aws_credentials *credentials)
{
    mem_free(credentials->key);
    mem_free(credentials->secret);
    mem_free(credentials->token);
    mem_free(credentials->process);
    *credentials = (struct aws_credentials){ .key = NULL };
}

static bool is_one_line(const char *text)
{
    return text == NULL || strpbrk(text, "\r\n") == NULL;
}

/* Credentials as a source has them; borrowed. */
struct found {
    const char *key, *secret, *token;
    const char *source;      /* for messages … */
    const char *secret_name; /* … and what the secret is called there */
};

static enum err_code
take_found(struct aws_credentials *out, const struct found *found, struct err *err)
{
    if (found->secret == NULL) {
        return err_set(err, ERR_DENIED, "%s has an access key but no %s", found->source,
                       found->secret_name);
    }
    if (!is_one_line(found->key) || !is_one_line(found->secret)
        || !is_one_line(found->token)) {
        return err_set(err, ERR_DENIED,
                       "a credential in %s contains a line break: check for a carriage "
                       "return or an indented line",
                       found->source);
    }
    aws_credentials_fini(out);
    out->key = mem_strdup(found->key);
    out->secret = mem_strdup(found->secret);
    out->token = mem_strdup(found->token);
    return ERR_OK;
}

static enum err_code from_environment(struct aws_credentials *out, struct err *err)
{
    const char *token = environ_nonempty("AWS_SESSION_TOKEN");
    const struct found found = {
        .key = environ_nonempty("AWS_ACCESS_KEY_ID"),
        .secret = environ_nonempty("AWS_SECRET_ACCESS_KEY"),
        .token = token != NULL ? token : environ_nonempty("AWS_SECURITY_TOKEN"),
        .source = "the environment",
        .secret_name = "AWS_SECRET_ACCESS_KEY",
    };
    enum err_code code = take_found(out, &found, err);
    out->from_environment = true;
    return code;
}

static enum err_code from_section(struct aws_credentials *out,
                                  const struct aws_profile *profile,
                                  const json_t *section,
                                  struct err *err)
{
    AUTO_FREE char *source = mem_printf("profile '%.40s'", profile->name);
    const char *token = aws_section_get(section, "aws_security_token");
    const struct found found = {
        .key = aws_section_get(section, "aws_access_key_id"),
        .secret = aws_section_get(section, "aws_secret_access_key"),
        .token = token != NULL ? token : aws_section_get(section, "aws_session_token"),
        .source = source,
        .secret_name = "aws_secret_access_key",
    };
    return take_found(out, &found, err);
}

/* ---- credential_process ---- */

static enum err_code run_process(const char *line, struct strbuf *out, struct err *err)
{
    AUTO_JSON json_t *words = ini_split_words(str_from(line));
    size_t len = json_array_size(words);
    if (len == 0) {
        return err_set(err, ERR_DENIED, "a quote is not closed");
    }
    AUTO_FREE const char **argv = mem_alloc_array(len + 1, sizeof *argv);
    for (size_t i = 0; i < len; i++) {
        argv[i] = json_string_value(json_array_get(words, i));
    }
    const struct command command = { .argv = argv, .timeout_ms = PROCESS_TIMEOUT_MS };
    return command_run(&command, out, err);
}

/* Messages never quote the output, which has a secret. */
static enum err_code
take_output(struct aws_credentials *out, struct str text, struct err *err)
{
    AUTO_JSON json_t *output = NULL;
    struct wall now = clock_wall();
    struct wall expires = { INT64_MAX };
    if (json_parse(text.ptr, text.len, &output, NULL) != ERR_OK
        || json_num(output, "Version") != 1.0
        || aws_section_get(output, "AccessKeyId") == NULL) {
        return err_set(err, ERR_DENIED,
                       "expected JSON with \"Version\": 1 and \"AccessKeyId\"");
    }
    const char *expiration = aws_section_get(output, "Expiration");
    if (expiration != NULL && !wall_parse_iso(str_from(expiration), &expires)) {
        return err_set(err, ERR_DENIED, "\"Expiration\" is not an ISO 8601 time");
    }
    if (expires.ms <= now.ms) {
        return err_set(err, ERR_DENIED, "its credentials expired at %s", expiration);
    }
    const struct found found = { .key = aws_section_get(output, "AccessKeyId"),
                                 .secret = aws_section_get(output, "SecretAccessKey"),
                                 .token = aws_section_get(output, "SessionToken"),
                                 .source = "its output",
                                 .secret_name = "\"SecretAccessKey\"" };
    enum err_code code = take_found(out, &found, err);
    if (code == ERR_OK) {
        int64_t half_ms = wall_diff_ms(expires, now) / 2;
        out->expires = expires;
        out->renew_at =
            wall_add_ms(expires, half_ms < RENEW_LEAD_MS ? -half_ms : -RENEW_LEAD_MS);
    }
    return code;
}

static enum err_code from_process(struct aws_credentials *credentials,
                                  const struct aws_profile *profile,
                                  struct err *err)
{
    AUTO_STRBUF struct strbuf output = STRBUF_INIT(PROCESS_BYTES_MAX);
    const char *line = aws_profile_get(profile, "credential_process");
    bool cached = str_eq_c(str_from(credentials->process), line);
    struct err own = {};
    if (cached && clock_wall().ms < credentials->renew_at.ms) {
        return ERR_OK;
    }
    if (run_process(line, &output, &own) == ERR_OK
        && take_output(credentials, strbuf_str(&output), &own) == ERR_OK) {
        credentials->process = mem_strdup(line);
        return ERR_OK;
    }
    struct wall now = clock_wall();
    if (cached && now.ms < credentials->expires.ms) {
        credentials->renew_at =
            wall_add_ms(now, wall_diff_ms(credentials->expires, now) / 2);
        return ERR_OK;
    }
    return err_set(err, ERR_DENIED, "credential_process of profile '%.40s' failed: %s",
                   profile->name, own.msg);
}

/* ---- sources that are not supported ---- */

#define EXPORT_COMMAND "aws configure export-credentials"

struct unsupported {
    const char *name; /* of a profile's key, or of a variable if it is in upper case */
    const char *what;
};

/* The AWS tools prefer these to the credentials file … */
static const struct unsupported roles[] = {
    { "web_identity_token_file", "web identity" },
    { "role_arn", "role assumption" },
    { NULL, NULL },
};
/* … and these, but a credential_process beside them is there for tools like ours. */
static const struct unsupported unless_process[] = {
    { "AWS_WEB_IDENTITY_TOKEN_FILE", "web identity" },
    { "sso_account_id", "SSO" },
    { "sso_role_name", "SSO" },
    { NULL, NULL },
};
static const struct unsupported last_resorts[] = {
    { "login_session", "aws login" },
    { "sso_session", "SSO" },
    { "sso_start_url", "SSO" },
    { "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "a container's role" },
    { "AWS_CONTAINER_CREDENTIALS_FULL_URI", "a container's role" },
    { NULL, NULL },
};

/* With --profile, the AWS CLI ignores the variables of a web identity, and needs that
 * profile to exist. Without it, AWS_PROFILE would lead back to the credential_process.
 */
static enum err_code refuse_any(const struct unsupported *sources,
                                const struct aws_profile *profile,
                                struct err *err)
{
    AUTO_FREE char *with_profile =
        mem_printf(EXPORT_COMMAND " --profile %.40s", profile->name);
    for (const struct unsupported *at = sources; at->name != NULL; at++) {
        bool is_variable = at->name[0] == 'A';
        if ((is_variable ? environ_nonempty(at->name)
                         : aws_profile_get(profile, at->name))
            != NULL) {
            return err_set(err, ERR_DENIED,
                           "%s (%s) is not supported: set AWS_PROFILE to another "
                           "profile with credential_process = %s",
                           at->what, at->name,
                           is_variable ? "env -u AWS_PROFILE " EXPORT_COMMAND
                                       : with_profile);
        }
    }
    return ERR_OK;
}

enum err_code aws_credentials_update(struct aws_credentials *credentials,
                                     const struct aws_profile *profile,
                                     struct err *err)
{
    bool has_process = aws_profile_get(profile, "credential_process") != NULL;
    if (environ_nonempty("AWS_ACCESS_KEY_ID") != NULL) {
        return from_environment(credentials, err);
    }
    if (refuse_any(roles, profile, err) != ERR_OK
        || (!has_process && refuse_any(unless_process, profile, err) != ERR_OK)) {
        return ERR_DENIED;
    }
    if (aws_section_get(profile->credentials, "aws_access_key_id") != NULL) {
        return from_section(credentials, profile, profile->credentials, err);
    }
    if (has_process) {
        return from_process(credentials, profile, err);
    }
    if (aws_section_get(profile->config, "aws_access_key_id") != NULL) {
        return from_section(credentials, profile, profile->config, err);
    }
    return refuse_any(last_resorts, profile, err) != ERR_OK
               ? ERR_DENIED
               : err_set(err, ERR_DENIED,
                         "no credentials for the bucket: set AWS_ACCESS_KEY_ID and "
                         "AWS_SECRET_ACCESS_KEY, or write them to ~/.aws/credentials "
                         "(instance roles are not supported)");
}
