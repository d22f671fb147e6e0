/* SPDX-License-Identifier: Apache-2.0 */
/* profile.c – locates the two AWS configuration files and selects the sections of a
 * profile. */
#include "store/s3/internal.h"

#include "base/json_reader.h"
#include "base/sys/environ.h"
#include "base/sys/fsx.h"

#define FILE_BYTES_MAX ((size_t)4 * 1024 * 1024)

static const char *unless_empty(const char *text)
{
    return text != NULL && text[0] != '\0' ? text : NULL;
}

const char *aws_section_get(const json_t *section, const char *key)
{
    return unless_empty(json_str(section, key));
}

const char *aws_profile_get(const struct aws_profile *profile, const char *key)
{
    bool overridden = json_object_get(profile->credentials, key) != NULL;
    return aws_section_get(overridden ? profile->credentials : profile->config, key);
}

const char *
aws_setting(const struct aws_profile *profile, const char *variable, const char *key)
{
    const char *value = environ_nonempty(variable);
    return value != NULL ? value : aws_profile_get(profile, key);
}

/* The path in the variable, or else `usual`; mem_free. */
static char *file_path(const char *variable, const char *usual)
{
    const char *path =
        environ_nonempty(variable) != NULL ? environ_nonempty(variable) : usual;
    const char *home = environ_nonempty("HOME");
    return strncmp(path, "~/", 2) == 0 && home != NULL ? fsx_path_join(home, path + 2)
                                                       : mem_strdup(path);
}

/* Like the AWS tools, this skips a file that cannot be opened; *out is NULL then. */
static enum err_code read_sections(const char *path, json_t **out, struct err *err)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(FILE_BYTES_MAX);
    struct err own = {};
    if (fsx_read_text(path, &text, NULL) != ERR_OK) {
        return ERR_OK;
    }
    return ini_parse(strbuf_str(&text), out, &own) == ERR_OK
               ? ERR_OK
               : err_set(err, ERR_DENIED, "cannot parse '%.120s', %s", path, own.msg);
}

static bool is_header(const char *header, const char *kind, const char *name)
{
    AUTO_JSON json_t *words = ini_split_words(str_from(header));
    if (strcmp(kind, "profile") == 0 && strcmp(header, "default") == 0) {
        return strcmp(name, header) == 0;
    }
    return json_array_size(words) == 2 && strncmp(header, kind, strlen(kind)) == 0
           && str_eq_c(str_from(json_string_value(json_array_get(words, 1))), name);
}

/* A new reference to the last section [KIND NAME] of the config file, or NULL. */
static json_t *config_section(json_t *sections, const char *kind, const char *name)
{
    const char *header = NULL;
    json_t *section = NULL;
    json_t *found = NULL;
    json_object_foreach(sections, header, section)
    {
        found = is_header(header, kind, name) ? section : found;
    }
    return json_incref(found);
}

enum err_code aws_profile_read(struct aws_profile *out, struct err *err)
{
    AUTO_FREE char *config_path = file_path("AWS_CONFIG_FILE", "~/.aws/config");
    AUTO_FREE char *credentials_path =
        file_path("AWS_SHARED_CREDENTIALS_FILE", "~/.aws/credentials");
    AUTO_JSON json_t *config = NULL;
    AUTO_JSON json_t *credentials = NULL;
    const char *variable =
        environ_nonempty("AWS_PROFILE") != NULL ? "AWS_PROFILE" : "AWS_DEFAULT_PROFILE";
    const char *named = environ_nonempty(variable);
    *out = (struct aws_profile){ .name = named != NULL ? named : "default" };
    enum err_code code = read_sections(config_path, &config, err);
    code = code == ERR_OK ? read_sections(credentials_path, &credentials, err) : code;
    if (code != ERR_OK) {
        return code;
    }
    out->credentials = json_incref(json_object_get(credentials, out->name));
    out->config = config_section(config, "profile", out->name);
    if (named != NULL && out->credentials == NULL && out->config == NULL) {
        return err_set(err, ERR_DENIED,
                       "there is no profile '%.40s' (%s): expected [%.40s] in '%s' or "
                       "[profile %.40s] in '%s'",
                       named, variable, named, credentials_path, named, config_path);
    }
    const char *services = aws_profile_get(out, "services");
    if (services == NULL) {
        return ERR_OK;
    }
    out->services = config_section(config, "services", services);
    return out->services != NULL
               ? ERR_OK
               : err_set(err, ERR_DENIED,
                         "profile '%.40s' refers to [services %.40s], which is not in "
                         "'%s'",
                         out->name, services, config_path);
}

void aws_profile_fini(struct aws_profile *profile)
{
    json_cleanup(&profile->credentials);
    json_cleanup(&profile->config);
    json_cleanup(&profile->services);
}
