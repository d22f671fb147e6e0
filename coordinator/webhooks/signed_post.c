/* SPDX-License-Identifier: Apache-2.0 */
/* signed_post.c – builds the body and the headers of a delivery. The id and the body
 * depend only on the entry, so they are the same in every attempt. */
#include "coordinator/webhooks/signed_post.h"

#include <sodium.h>

#include "base/json_reader.h"
#include "base/sys/clock.h"
#include "core/notify/notify.h"
#include "store/webhooks.h"

/* "model digits version 3: registered-models/alias champion by alice" */
static char *summary_of(const json_t *entry)
{
    const json_t *details = json_object_get(entry, "details");
    const char *target =
        text_or(json_str(details, "alias"), json_str(details, "stage"));
    const char *user = json_str(entry, "user");
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
    strbuf_addf(&text, "model %s", json_text(entry, "model"));
    if (json_int(entry, "version") > 0) {
        strbuf_addf(&text, " version %lld", (long long)json_int(entry, "version"));
    }
    strbuf_addf(&text, ": %s%s%s%s%s", json_text(entry, "action"),
                target != NULL ? " " : "", text_or(target, ""),
                user != NULL ? " by " : "", text_or(user, ""));
    return strbuf_take(&text);
}

static char *body_of(const char *url, json_t *entry)
{
    char time[NUM_TEXT_SIZE];
    AUTO_FREE char *text = summary_of(entry);
    AUTO_JSON json_t *body = json_object_with("type", json_text(entry, "action"));
    wall_format_iso((struct wall){ .ms = json_int(entry, "time") }, time);
    json_put_str(body, "timestamp", time);
    json_put(body, "data", json_incref(entry));
    json_put_str(body, "text", text);
    return chat_payload(url, body);
}

/* NULL if the secret is damaged. */
static char *signature_header(const char *secret, const char *content)
{
    uint8_t key[crypto_auth_hmacsha256_KEYBYTES];
    uint8_t mac[crypto_auth_hmacsha256_BYTES];
    char digits[2 * sizeof mac];
    static_assert(sizeof key == WEBHOOK_KEY_BYTES, "libsodium takes the key as it is");
    struct str encoded =
        str_sub(str_from(secret), strlen(WEBHOOK_SECRET_PREFIX), strlen(secret));
    size_t len = 0;
    if (sodium_base642bin(key, sizeof key, encoded.ptr, encoded.len, NULL, &len, NULL,
                          sodium_base64_VARIANT_ORIGINAL)
            != 0
        || len != sizeof key) {
        return NULL;
    }
    crypto_auth_hmacsha256(mac, (const uint8_t *)content, strlen(content), key);
    sodium_bin2base64(digits, sizeof digits, mac, sizeof mac,
                      sodium_base64_VARIANT_ORIGINAL);
    return mem_printf("webhook-signature: v1,%s", digits);
}

enum err_code
signed_post(const json_t *delivery, struct send_times *times, struct err *err)
{
    AUTO_STRBUF struct strbuf url = STRBUF_INIT(PATH_BYTES_MAX);
    json_t *entry = json_object_get(delivery, "entry");
    enum err_code code = notice_expand_url(json_text(delivery, "url"), &url, err);
    if (code != ERR_OK) {
        return code;
    }
    long long now_s = clock_wall().ms / MS_PER_S;
    AUTO_FREE char *body = body_of(strbuf_cstr(&url), entry);
    /* With the time it stays unique across homes, and after a backup is restored. */
    AUTO_FREE char *id = mem_printf("msg_%lld_%lld", (long long)json_int(entry, "time"),
                                    (long long)json_int(entry, "id"));
    AUTO_FREE char *content = mem_printf("%s.%lld.%s", id, now_s, body);
    AUTO_FREE char *id_header = mem_printf("webhook-id: %s", id);
    AUTO_FREE char *time_header = mem_printf("webhook-timestamp: %lld", now_s);
    AUTO_FREE char *signature =
        signature_header(json_text(delivery, "secret"), content);
    const char *const headers[] = { id_header, time_header, signature, NULL };
    return signature != NULL
               ? webhook_post(strbuf_cstr(&url), body, headers, times, err)
               : err_set(err, ERR_CORRUPT,
                         "its secret is damaged; add the webhook again");
}
