/* SPDX-License-Identifier: Apache-2.0 */
/* test_resources.c – what an agent offers on machines of several kinds: their texts are
 * captured, put below a temporary folder, and read as if it were the root. */
#include "agent/machine/resources.h"
#include "tests/lib/test.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "agent/host_dir.h"
#include "agent/machine/limit_text.h"
#include "base/mem.h"
#include "base/sys/fsx.h"

#define MIB ((uint64_t)1024 * 1024)
#define GIB (1024 * MIB)

struct machine {
    struct tmpdir dir;
    struct cpu_set affinity;
};

static void put(struct machine *machine, const char *path, const char *text)
{
    AUTO_FREE char *full = mem_printf("%s%s", machine->dir.path, path);
    struct err err = {};
    char *slash = strrchr(full, '/');
    *slash = '\0';
    assert_ok(fsx_mkdirs(full, 0700, &err), &err);
    *slash = '/';
    assert_ok(fsx_write_atomic(full, text, strlen(text), 0600, &err), &err);
}

/* 16 CPUs, 64 GiB; we may run on the CPUs of the list. */
static void machine_init(struct machine *machine, const char *affinity)
{
    tmpdir_init(&machine->dir);
    put(machine, "/sys/devices/system/cpu/online", "0-15\n");
    put(machine, "/proc/meminfo", "MemTotal:       67108864 kB\nMemFree: 1 kB\n");
    assert_true(limit_text_cpu_list(affinity, &machine->affinity));
}

static void
look(struct machine *machine, const char *const *environ, struct resources_found *found)
{
    static const char *const nothing[] = { NULL };
    struct resources_system system = { .root = machine->dir.path,
                                       .environ = environ != NULL ? environ : nothing,
                                       .affinity = &machine->affinity,
                                       .host = "node7.example.org" };
    resources_find(&system, found);
}

static void assert_found(const struct resources_found *found,
                         uint32_t cpus,
                         enum resource_source cpus_by,
                         uint64_t memory,
                         enum resource_source memory_by)
{
    assert_int_equal(found->cpus, cpus);
    assert_int_equal(found->cpus_by, cpus_by);
    assert_int_equal(found->memory_bytes, memory);
    assert_int_equal(found->memory_by, memory_by);
}

static void test_bare_machine(void **)
{
    struct machine machine;
    struct resources_found found;
    machine_init(&machine, "0-15");
    look(&machine, NULL, &found);
    assert_found(&found, 16, RESOURCES_BY_MACHINE, 64 * GIB, RESOURCES_BY_MACHINE);
    assert_int_equal(found.gpus.len, 0);
    assert_true(limit_text_cpu_list("4-7", &machine.affinity)); /* taskset */
    look(&machine, NULL, &found);
    assert_found(&found, 4, RESOURCES_BY_AFFINITY, 64 * GIB, RESOURCES_BY_MACHINE);
    tmpdir_fini(&machine.dir);
}

/* docker run --cpus 2.5 -m 2g, hierarchies of version 1, no cgroup namespace: the group
 * is named as outside, and its own folder is mounted. */
static void test_container_of_version_1(void **)
{
    struct machine machine;
    struct resources_found found;
    machine_init(&machine, "0-15");
    put(&machine, "/proc/self/cgroup",
        "5:memory:/docker/6fa\n4:cpu,cpuacct:/docker/6fa\n1:name=systemd:/docker/"
        "6fa\n");
    put(&machine, "/proc/self/mountinfo",
        "700 699 0:27 /docker/6fa /sys/fs/cgroup/cpu,cpuacct ro,nosuid master:9 - "
        "cgroup "
        "cgroup rw,cpu,cpuacct\n"
        "701 699 0:31 /docker/6fa /sys/fs/cgroup/memory ro master:13 - cgroup cgroup "
        "rw,memory\n");
    put(&machine, "/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "250000\n");
    put(&machine, "/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", "100000\n");
    put(&machine, "/sys/fs/cgroup/memory/memory.limit_in_bytes", "2147483648\n");
    look(&machine, NULL, &found);
    assert_found(&found, 3, RESOURCES_BY_CGROUP, 2 * GIB, RESOURCES_BY_CGROUP);
    tmpdir_fini(&machine.dir);
}

/* docker run --cpus 4 -m 1g, version 2 with a namespace: our group is the root. */
static void test_container_of_version_2(void **)
{
    struct machine machine;
    struct resources_found found;
    machine_init(&machine, "0-15");
    put(&machine, "/proc/self/cgroup", "0::/\n");
    put(&machine, "/proc/self/mountinfo",
        "600 590 0:26 / /sys/fs/cgroup ro,nosuid - cgroup2 cgroup rw,nsdelegate\n");
    put(&machine, "/sys/fs/cgroup/cpu.max", "400000 100000\n");
    put(&machine, "/sys/fs/cgroup/memory.max", "1073741824\n");
    look(&machine, NULL, &found);
    assert_found(&found, 4, RESOURCES_BY_CGROUP, GIB, RESOURCES_BY_CGROUP);
    tmpdir_fini(&machine.dir);
}

/* The limit may be anybody's above us, as of a user's slice or a pod. */
static void test_limits_of_groups_above(void **)
{
    struct machine machine;
    struct resources_found found;
    machine_init(&machine, "0-15");
    put(&machine, "/proc/self/cgroup", "0::/user.slice/user-7.slice/run.scope\n");
    put(&machine, "/proc/self/mountinfo",
        "22 20 0:5 / /proc rw - proc proc rw\n"
        "30 23 0:26 / /sys/fs/my\\040groups rw - cgroup2 cgroup2 rw\n");
    put(&machine, "/sys/fs/my groups/user.slice/user-7.slice/run.scope/cpu.max",
        "max 100000\n");
    put(&machine, "/sys/fs/my groups/user.slice/user-7.slice/cpu.max",
        "800000 100000\n");
    put(&machine, "/sys/fs/my groups/user.slice/user-7.slice/run.scope/memory.max",
        "8589934592\n");
    put(&machine, "/sys/fs/my groups/user.slice/memory.high", "4294967296\n");
    look(&machine, NULL, &found);
    assert_found(&found, 8, RESOURCES_BY_CGROUP, 4 * GIB, RESOURCES_BY_CGROUP);
    tmpdir_fini(&machine.dir);
}

/* A cluster that does not bind tasks to what they were given. */
static void test_slurm_allocation(void **)
{
    static const char *const batch[] = { "SLURM_CPUS_ON_NODE=6", "SLURM_GTIDS=0",
                                         "SLURM_MEM_PER_NODE=4096",
                                         "SLURM_JOB_GPUS=1,3", NULL };
    static const char *const task[] = { "SLURM_CPUS_ON_NODE=6",   "SLURM_GTIDS=2,3,4",
                                        "SLURM_MEM_PER_CPU=1024", "SLURM_JOB_GPUS=1,3",
                                        "SLURM_STEP_GPUS=3",      NULL };
    static const char *const bound[] = { "SLURM_CPUS_ON_NODE=32", "SLURM_JOB_GPUS=1,3",
                                         "CUDA_VISIBLE_DEVICES=0,1", NULL };
    /* What the shell of `salloc` on a login node has. */
    static const char *const login[] = { "SLURM_JOB_CPUS_PER_NODE=4",
                                         "SLURM_MEM_PER_CPU=100", NULL };
    struct machine machine;
    struct resources_found found;
    machine_init(&machine, "0-15");
    look(&machine, batch, &found);
    assert_found(&found, 6, RESOURCES_BY_SLURM, 4 * GIB, RESOURCES_BY_SLURM);
    assert_int_equal(found.gpus.len, 2);
    assert_int_equal(found.gpus.numbers[1], 3);
    assert_int_equal(found.gpus_by, RESOURCES_BY_SLURM);
    look(&machine, task, &found);
    assert_found(&found, 2, RESOURCES_BY_SLURM, 2 * GIB, RESOURCES_BY_SLURM);
    assert_int_equal(found.gpus.len, 1);
    look(&machine, bound, &found);
    assert_found(&found, 16, RESOURCES_BY_MACHINE, 64 * GIB, RESOURCES_BY_MACHINE);
    assert_int_equal(found.gpus.numbers[1], 1);
    assert_int_equal(found.gpus_by, RESOURCES_BY_VARIABLE);
    look(&machine, login, &found);
    assert_found(&found, 16, RESOURCES_BY_MACHINE, 64 * GIB, RESOURCES_BY_MACHINE);
    tmpdir_fini(&machine.dir);
}

static void test_devices_of_the_machine(void **)
{
    static const char *const hidden[] = { "CUDA_VISIBLE_DEVICES=", NULL };
    static const char *const rocr[] = { "ROCR_VISIBLE_DEVICES=1",
                                        "CUDA_VISIBLE_DEVICES=0,1", NULL };
    struct machine machine;
    struct resources_found found;
    machine_init(&machine, "0-15");
    put(&machine, "/proc/driver/nvidia/gpus/0000:17:00.0/information", "Model: A100\n");
    put(&machine, "/proc/driver/nvidia/gpus/0000:65:00.0/information", "Model: A100\n");
    look(&machine, NULL, &found);
    assert_int_equal(found.gpus.len, 2);
    assert_string_equal(found.gpus.variable, GPUS_BY_CUDA);
    look(&machine, hidden, &found);
    assert_int_equal(found.gpus.len, 0);
    tmpdir_fini(&machine.dir);

    machine_init(&machine, "0-15");
    const char *nodes = "/sys/class/kfd/kfd/topology/nodes";
    static const char *const simds[] = { "cpu_cores_count 64\nsimd_count 0\n",
                                         "cpu_cores_count 0\nsimd_count 440\n",
                                         "cpu_cores_count 0\nsimd_count 440\n" };
    for (size_t i = 0; i < ARRAY_LEN(simds); i++) {
        AUTO_FREE char *path = mem_printf("%s/%zu/properties", nodes, i);
        put(&machine, path, simds[i]);
    }
    look(&machine, NULL, &found);
    assert_int_equal(found.gpus.len, 2);
    assert_string_equal(found.gpus.variable, GPUS_BY_ROCR);
    look(&machine, rocr, &found);
    assert_int_equal(found.gpus.len, 1);
    assert_int_equal(found.gpus.numbers[0], 1);
    look(&machine, (const char *[]){ "CUDA_VISIBLE_DEVICES=1", NULL }, &found);
    assert_int_equal(found.gpus.len, 1);
    tmpdir_fini(&machine.dir);
}

/* Only one of eight devices was given to this container or job: the driver lists all of
 * them, its library numbers what it can open from 0. */
static void test_some_devices_only(void **)
{
    static const char *const job[] = { "SLURM_JOB_GPUS=5,6", NULL };
    static const char *const step[] = { "SLURM_JOB_GPUS=5,6", "SLURM_STEP_GPUS=6",
                                        NULL };
    static const char *const elsewhere[] = { "SLURM_JOB_GPUS=0", NULL };
    struct machine machine;
    struct resources_found found;
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(4096);
    machine_init(&machine, "0-15");
    for (int i = 1; i <= 8; i++) {
        AUTO_FREE char *path =
            mem_printf("/proc/driver/nvidia/gpus/0000:0%d:00.0/information", i);
        put(&machine, path, "Model: A100\n");
    }
    look(&machine, NULL,
         &found); /* no program has used one since the machine started */
    assert_int_equal(found.gpus.len, 8);
    look(&machine, job, &found);
    assert_string_equal(found.gpus.names[0], "5");

    put(&machine, "/dev/nvidia6", "");
    put(&machine, "/dev/nvidiactl", "");
    look(&machine, NULL, &found);
    assert_int_equal(found.gpus.len, 1);
    assert_string_equal(found.gpus.names[0], "0");
    resources_print_gpus(&found, &text);
    assert_string_equal(strbuf_cstr(&text), "1 gpu (accessible devices)");

    put(&machine, "/dev/nvidia5", "");
    look(&machine, job, &found);
    assert_int_equal(found.gpus.len, 2);
    assert_string_equal(found.gpus.names[1], "1");
    assert_int_equal(found.gpus_by, RESOURCES_BY_SLURM);
    look(&machine, step, &found);
    assert_int_equal(found.gpus.len, 1);
    assert_string_equal(found.gpus.names[0], "1");
    look(&machine, elsewhere, &found);
    assert_int_equal(found.gpus.len, 1);
    assert_string_equal(found.gpus.names[0], "0");

    /* A device that passes access(2) but does not open, as a directory does. */
    static const char *const confined[] = { "SLURM_JOB_ID=7", "SLURM_JOB_GPUS=5",
                                            NULL };
    static const char *const visible[] = { "PBS_JOBID=7.s", "CUDA_VISIBLE_DEVICES=6",
                                           NULL };
    put(&machine, "/dev/nvidia0/file", "");
    look(&machine, confined, &found);
    assert_string_equal(found.job_id, "7");
    assert_int_equal(found.gpus.len, 1);
    assert_string_equal(found.gpus.names[0], "0");
    look(&machine, visible, &found);
    assert_int_equal(found.gpus.len, 1);
    assert_string_equal(found.gpus.names[0], "1");
    tmpdir_fini(&machine.dir);
}

static void put_nvidia_smi(struct machine *machine, const char *output)
{
    static const char tool[] = "/usr/lib/wsl/lib/nvidia-smi";
    AUTO_FREE char *script = mem_printf("#!/bin/sh\necho '%s'\n", output);
    AUTO_FREE char *path = mem_printf("%s%s", machine->dir.path, tool);
    put(machine, tool, script);
    assert_int_equal(chmod(path, 0700), 0);
}

static void test_wsl(void **)
{
    static const char *const beyond[] = { "CUDA_VISIBLE_DEVICES=1,2,0", NULL };
    static const char *const by_bus[] = { "CUDA_VISIBLE_DEVICES=1",
                                          "CUDA_DEVICE_ORDER=PCI_BUS_ID", NULL };
    struct machine machine;
    struct resources_found found;
    machine_init(&machine, "0-15");
    put(&machine, "/dev/dxg", "");
    put_nvidia_smi(&machine, "GPU 0: RTX (UUID: GPU-aa)\nGPU 1: RTX (UUID: GPU-bb)");
    look(&machine, NULL, &found);
    assert_int_equal(found.gpus.len, 2);
    assert_string_equal(found.gpus.names[1], "1");
    look(&machine, beyond, &found);
    assert_int_equal(found.gpus.len, 1);
    assert_false(found.gpus.by_bus);
    look(&machine, by_bus, &found);
    assert_true(found.gpus.by_bus);
    put_nvidia_smi(&machine, "Failed to initialize NVML");
    look(&machine, beyond, &found);
    assert_int_equal(found.gpus.len, 3);
    tmpdir_fini(&machine.dir);
}

static void test_the_drivers_list_decides(void **)
{
    struct machine machine;
    struct resources_found found;
    machine_init(&machine, "0-15");
    put_nvidia_smi(&machine, "GPU 1: RTX (UUID: GPU-bb)");
    look(&machine, nullptr, &found);
    assert_int_equal(found.gpus.len, 1);
    assert_string_equal(found.gpus.names[0], "0");

    put(&machine, "/proc/driver/nvidia/gpus/0000:17:00.0/information", "");
    put(&machine, "/proc/driver/nvidia/gpus/0000:65:00.0/information", "");
    static const char *const none[] = { nullptr };
    resources_find(&(struct resources_system){ .root = machine.dir.path,
                                               .environ = none,
                                               .asks_driver = true },
                   &found);
    assert_int_equal(found.gpus.len, 1);
    assert_string_equal(found.gpus.names[0], "GPU-bb");
    tmpdir_fini(&machine.dir);
}

static void test_mig(void **)
{
    struct machine machine;
    struct resources_found found;
    machine_init(&machine, "0-15");
    put(&machine, "/proc/driver/nvidia/gpus/0000:17:00.0/information", "");
    put(&machine, "/proc/driver/nvidia/gpus/0000:65:00.0/information", "");
    put(&machine, "/proc/driver/nvidia/capabilities/gpu0/mig/gi1/access", "");
    put_nvidia_smi(&machine, "GPU 0: A100 (UUID: GPU-aa)\n"
                             "  MIG 3g.20gb     Device  0: (UUID: MIG-11)\n"
                             "  MIG 3g.20gb     Device  1: (UUID: MIG-22)\n"
                             "GPU 1: A100 (UUID: GPU-bb)");
    look(&machine, NULL, &found);
    assert_int_equal(found.gpus.len, 3);
    assert_string_equal(found.gpus.names[0], "MIG-11");
    assert_string_equal(found.gpus.names[2], "GPU-bb");
    tmpdir_fini(&machine.dir);
}

static void test_jobs_of_other_batch_systems(void **)
{
    struct machine machine;
    struct resources_found found;
    machine_init(&machine, "0-15");
    put(&machine, "/spool/nodes", "node7\nnode7\nnode7\nnode8\n");
    put(&machine, "/spool/ad", "TotalCpus = 16.0\nCpus = 3\nMemory = 512\n");
    put(&machine, "/spool/pe",
        "node6.example.org 4 all.q@node6.example.org UNDEFINED\n"
        "node7.example.org 5 all.q@node7.example.org 0,1\n");
    const struct {
        const char *environ[4];
        uint32_t cpus;
        enum resource_source by;
    } jobs[] = {
        { { "PBS_JOBID=1.head", "NCPUS=6" }, 6, RESOURCES_BY_PBS },
        { { "NCPUS=6" }, 16, RESOURCES_BY_MACHINE },
        { { "PBS_JOBID=1.head", "PBS_NUM_PPN=2" }, 2, RESOURCES_BY_PBS },
        { { "PBS_JOBID=1.head", "PBS_NODEFILE=/spool/nodes" }, 3, RESOURCES_BY_PBS },
        { { "PBS_JOBID=1.head", "PBS_NODEFILE=/spool/nodes", "NCPUS=1" },
          3,
          RESOURCES_BY_PBS },
        { { "LSB_DJOB_NUMPROC=12", "LSB_MCPU_HOSTS=node6 8 node7 4 " },
          4,
          RESOURCES_BY_LSF },
        { { "LSB_DJOB_NUMPROC=2" }, 2, RESOURCES_BY_LSF },
        { { "LSB_MCPU_HOSTS=node7 1", "LSB_BIND_CPU_LIST=0,1,2,3" },
          16,
          RESOURCES_BY_MACHINE },
        { { "_CONDOR_MACHINE_AD=/spool/ad" }, 3, RESOURCES_BY_HTCONDOR },
        { { "NSLOTS=1" }, 1, RESOURCES_BY_SGE },
        { { "NSLOTS=9", "PE_HOSTFILE=/spool/pe" }, 5, RESOURCES_BY_SGE },
        { { "NSLOTS=40" }, 16, RESOURCES_BY_MACHINE },
    };
    for (size_t i = 0; i < ARRAY_LEN(jobs); i++) {
        look(&machine, jobs[i].environ, &found);
        assert_int_equal(found.cpus, jobs[i].cpus);
        assert_int_equal(found.cpus_by, jobs[i].by);
    }
    tmpdir_fini(&machine.dir);
}

static void test_options_win_and_all_is_told(void **)
{
    struct machine machine;
    struct resources_found found;
    struct err err = {};
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(4096);
    machine_init(&machine, "0");
    look(&machine, NULL, &found);
    resources_print_cpus(&found, &text);
    assert_string_equal(strbuf_cstr(&text), "1 cpu (CPU affinity)");
    struct resources_wanted wanted = { .cpus = 3,
                                       .memory_bytes = 1536 * MIB,
                                       .gpus = "GPU-a,GPU-b" };
    assert_ok(resources_override(&found, &wanted, &err), &err);
    strbuf_reset(&text);
    resources_print_cpus(&found, &text);
    strbuf_adds(&text, ", ");
    resources_print_memory(&found, &text);
    strbuf_adds(&text, ", ");
    resources_print_gpus(&found, &text);
    assert_string_equal(strbuf_cstr(&text),
                        "3 cpus (as requested), 1.5GiB of memory (as requested), "
                        "2 gpus (as requested)");
    wanted.gpus = "first";
    assert_code(resources_override(&found, &wanted, &err), ERR_USAGE);
    tmpdir_fini(&machine.dir);
}

/* The one the tests run on. */
static void test_this_machine(void **)
{
    struct resources_system here = { .root = NULL };
    struct resources_found found;
    resources_find(&here, &found);
    assert_true(found.cpus >= 1);
    assert_true(found.memory_bytes > 0);
}

static void test_jobs_divide_a_host(void **)
{
    static const struct {
        const char *share;
        uint32_t cpus, gib, first_gpu, gpus;
    } rows[] = { { "1/2", 3, 12, 4, 1 }, { "2/2", 4, 12, 5, 2 }, { "1/8", 1, 3, 4, 1 },
                 { "8/8", 1, 3, 6, 1 },  { "1/1", 7, 24, 4, 3 }, { "0/2", 7, 24, 4, 3 },
                 { "3/2", 7, 24, 4, 3 }, { "half", 7, 24, 4, 3 } };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct resources_found found = { .cpus = 7,
                                         .memory_bytes = 24 * GIB,
                                         .gpus = { .len = 3, .numbers = { 4, 5, 6 } } };
        assert_int_equal(setenv("WINNOW_HOST_SHARE", rows[i].share, 1), 0);
        host_dir_take_share(&found);
        assert_int_equal(found.cpus, rows[i].cpus);
        assert_int_equal(found.memory_bytes, rows[i].gib * GIB);
        assert_int_equal(found.gpus.numbers[0], rows[i].first_gpu);
        assert_int_equal(found.gpus.len, rows[i].gpus);
    }
    assert_int_equal(unsetenv("WINNOW_HOST_SHARE"), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_bare_machine),
        TEST(test_container_of_version_1),
        TEST(test_container_of_version_2),
        TEST(test_limits_of_groups_above),
        TEST(test_slurm_allocation),
        TEST(test_devices_of_the_machine),
        TEST(test_some_devices_only),
        TEST(test_wsl),
        TEST(test_mig),
        TEST(test_the_drivers_list_decides),
        TEST(test_jobs_of_other_batch_systems),
        TEST(test_options_win_and_all_is_told),
        TEST(test_this_machine),
        TEST(test_jobs_divide_a_host),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
