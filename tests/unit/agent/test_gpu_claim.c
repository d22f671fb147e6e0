/* SPDX-License-Identifier: Apache-2.0 */
/* test_gpu_claim.c – agents that share the GPUs of a machine. */
#include "agent/gpu/attempt/gpu_claim.h"
#include "tests/lib/test.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/sys/fsx.h"

struct offer {
    struct resources_found found;
    struct gpu_claims claims;
};

static void offer_init(struct offer *offer, const char *root, const char *gpus)
{
    AUTO_FREE char *locks = fsx_path_join(root, "locks");
    struct err err = {};
    /* The test has one thread. NOLINTNEXTLINE(concurrency-mt-unsafe) */
    setenv(GPU_CLAIM_ENV, locks, 1);
    offer->found = (struct resources_found){ .cpus = 1 };
    assert_ok(gpus_parse(gpus, "--gpus", &offer->found.gpus, &err), &err);
    gpu_claims_init(&offer->claims, root, &offer->found);
}

/* The devices that it gets for `mask`; 0: it must wait. */
static uint64_t take(struct offer *offer, uint64_t mask, int *fd)
{
    enum err_code code = gpu_claims_take(&offer->claims, &mask, -1, fd, NULL);
    assert_true(code == ERR_OK || code == ERR_AGAIN);
    return code == ERR_OK ? mask : 0;
}

static void test_agents_take_turns(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    struct offer a;
    struct offer b;
    int fds[2];
    int fd = -1;
    tmpdir_init(&dir);
    offer_init(&a, dir.path, "0,1");
    offer_init(&b, dir.path, "0,1");
    assert_int_equal(take(&a, 1, &fds[0]), 1);
    assert_int_equal(take(&b, 1, &fds[1]), 2);
    assert_int_equal(take(&b, 3, &fd), 0);
    close(fds[0]);
    assert_int_equal(take(&a, 1, &fd), 0); /* b is next */
    close(fds[1]);
    assert_int_equal(take(&b, 3, &fd), 3);
    close(fd);
    assert_int_equal(take(&a, 2, &fd), 2);
    close(fd);
}

static void test_substitutes_are_not_busy(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    struct offer a;
    struct offer b;
    AUTO_FD int first = -1;
    AUTO_FD int second = -1;
    AUTO_FD int third = -1;
    tmpdir_init(&dir);
    offer_init(&a, dir.path, "0,1,2");
    offer_init(&b, dir.path, "0,1,2");
    b.claims.busy = 2;
    assert_int_equal(take(&a, 1, &first), 1);
    assert_int_equal(take(&b, 1, &second), 4);
    assert_int_equal(gpu_claims_held(&b.claims), 5);
    assert_int_equal(take(&b, 4, &third), 0);
    b.claims.busy = 7;
    assert_int_equal(take(&b, 4, &third), 2);
}

static void test_a_shared_claim_yields_to_a_waiting_agent(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    struct offer a;
    struct offer b;
    int first = -1;
    int second = -1;
    AUTO_FD int fd = -1;
    uint64_t mask = 1;
    tmpdir_init(&dir);
    offer_init(&a, dir.path, "0");
    offer_init(&b, dir.path, "0");
    assert_int_equal(take(&a, 1, &first), 1);
    assert_int_equal(gpu_claims_take(&a.claims, &mask, first, &second, NULL), ERR_OK);
    close(first);
    assert_int_equal(take(&b, 1, &fd), 0);
    assert_int_equal(gpu_claims_take(&a.claims, &mask, second, &fd, NULL), ERR_AGAIN);
    close(second);
    assert_int_equal(take(&b, 1, &fd), 1);
}

static void test_uuid_and_index_are_one_device(void **)
{
    static const char text[] = "GPU UUID: \t GPU-5f8c-11\nDevice Minor: \t 0\n";
    AUTO_TMPDIR struct tmpdir dir;
    struct offer by_index;
    struct offer by_uuid;
    struct err err = {};
    int fd = -1;
    tmpdir_init(&dir);
    AUTO_FREE char *device = fsx_path_join(dir.path, "proc/driver/nvidia/gpus/0000:01");
    AUTO_FREE char *file = fsx_path_join(device, "information");
    assert_ok(fsx_mkdirs(device, 0700, &err), &err);
    assert_ok(fsx_write_atomic(file, text, strlen(text), 0600, &err), &err);
    offer_init(&by_index, dir.path, "0");
    offer_init(&by_uuid, dir.path, "GPU-5f8c");
    assert_int_equal(take(&by_index, 1, &fd), 1);
    assert_int_equal(take(&by_uuid, 1, &fd), 0);
    gpu_claims_fini(&by_uuid.claims);
    close(fd);
}

static void test_abbreviations_without_a_driver(void **)
{
    static const struct {
        const char *name;
        uint64_t taken;
    } cases[] = { { "GPU-8a1b2c3d", 0 }, { "GPU-8A1", 0 }, { "GPU-8a1b2c3d-11", 0 },
                  { "GPU-8a1b2c3e", 1 }, { "GPU-8a2", 1 }, { "0", 1 } };
    AUTO_TMPDIR struct tmpdir dir;
    struct offer full;
    struct offer other;
    AUTO_FD int held = -1;
    tmpdir_init(&dir);
    offer_init(&full, dir.path, "GPU-8a1b2c3d-1111-2222-3333-444455556666");
    assert_int_equal(take(&full, 1, &held), 1);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        AUTO_FD int fd = -1;
        offer_init(&other, dir.path, cases[i].name);
        assert_int_equal(take(&other, 1, &fd), cases[i].taken);
        gpu_claims_fini(&other.claims);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_agents_take_turns),
        TEST(test_substitutes_are_not_busy),
        TEST(test_a_shared_claim_yields_to_a_waiting_agent),
        TEST(test_uuid_and_index_are_one_device),
        TEST(test_abbreviations_without_a_driver),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
