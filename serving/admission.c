/* SPDX-License-Identifier: Apache-2.0 */
/* admission.c – the address of a dispatcher, and the log line with a worker's key. Keys
 * are hexadecimal, because Z85 has braces and quotes. */
#include "serving/serving.h"

#include <sodium.h>

#include "base/ascii.h"
#include "base/sys/fsx.h"
#include "base/sys/log.h"
#include "proto/invites.h"
#include "proto/zmq_curve.h"

#define KEY_FIELD  "worker_public_key="
#define HEX_DIGITS ((size_t)2 * ZMQ_CURVE_KEY_BYTES)

static void key_to_hex(const char *key, char hex[HEX_DIGITS + 1])
{
    uint8_t bytes[ZMQ_CURVE_KEY_BYTES];
    zmq_curve_from_text(key, bytes);
    ascii_hex_print(bytes, sizeof bytes, hex);
}

/* False unless the text starts with exactly one key. */
static bool key_from_hex(const char *hex, char key[KEYS_TEXT_SIZE])
{
    uint8_t bytes[ZMQ_CURVE_KEY_BYTES];
    if (strspn(hex, "0123456789abcdef") != HEX_DIGITS
        || sodium_hex2bin(bytes, sizeof bytes, hex, HEX_DIGITS, nullptr, nullptr,
                          nullptr)
               != 0) {
        return false;
    }
    zmq_curve_to_text(bytes, key);
    return true;
}

char *admission_address(const char *token)
{
    struct join_token parsed;
    char hex[HEX_DIGITS + 1];
    enum err_code code = join_token_parse(str_from(token), &parsed, NULL);
    ASSERT(code == ERR_OK);
    key_to_hex(parsed.coordinator_key, hex);
    return mem_printf("%s/%s", parsed.addresses, hex);
}

bool admission_is_address(const char *word)
{
    return strchr(word, '/') != NULL;
}

enum err_code admission_token(const char *address, char **out, struct err *err)
{
    struct join_token token;
    char key[KEYS_TEXT_SIZE];
    const char *slash = strrchr(address, '/');
    if (slash == NULL || !key_from_hex(slash + 1, key)) {
        return err_set(err, ERR_INVALID,
                       "invalid dispatcher address '%.120s': expected HOST:PORT/KEY",
                       address);
    }
    AUTO_FREE char *hosts = mem_strndup(address, (size_t)(slash - address));
    enum err_code code = join_token_make(key, hosts, &token, err);
    if (code == ERR_OK) {
        *out = join_token_print(&token);
    }
    return code;
}

void admission_request(const struct join_token *token)
{
    struct keys_agent keys;
    char hex[HEX_DIGITS + 1];
    join_token_keys(token, &keys);
    key_to_hex(keys.public_key, hex);
    keys_wipe_agent(&keys);
    log_warn("worker.awaiting_admission", KEY_FIELD "%s", hex);
}

enum err_code admission_grant(const char *log, const char *keys_dir, struct err *err)
{
    char key[KEYS_TEXT_SIZE];
    const char *last = NULL;
    for (const char *at = log; (at = strstr(at, KEY_FIELD)) != NULL;) {
        at += strlen(KEY_FIELD);
        last = key_from_hex(at, key) ? at : last;
    }
    if (last == NULL) {
        return ERR_OK;
    }
    AUTO_FREE char *name = mem_printf("worker-%.32s", last);
    AUTO_FREE char *path = mem_printf("%s/agents/%s.pub", keys_dir, name);
    return fsx_exists(path) ? ERR_OK : keys_admit(keys_dir, name, "", key, err);
}
