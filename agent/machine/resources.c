/* SPDX-License-Identifier: Apache-2.0 */
/* resources.c – counts CPUs, memory and devices.
 *
 * Everybody who sets a limit is asked, and the least one holds: the affinity of this
 * process, the quota and memory of its control group and of all above it, the batch
 * system's allocation. That is asked too because not every cluster enforces it.
 *
 * Owns which of them counts. Knows /proc and /sys. Does not know slots or sweeps: what
 * was found is offered, who gets it is the coordinator's decision.
 *
 * _GNU_SOURCE for sched_getaffinity. */
#define _GNU_SOURCE
#include "agent/machine/resources.h"

#include <ctype.h>
#include <sched.h>
#include <string.h>
#include <unistd.h>

#include "agent/gpu/gpu_list.h"
#include "agent/machine/cgroup.h"
#include "agent/machine/limit_text.h"
#include "base/assert.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/num.h"
#include "base/sys/fsx.h"

#define TEXT_BYTES_MAX  ((size_t)1024 * 1024)
#define HTCONDOR_NO_GPU "10000"
#define HOST_SIZE       256

extern char **environ;

/* ---- reading ---- */

/* The file's text; empty when it cannot be read. */
static const char *
text_of(const struct resources_system *system, const char *path, struct strbuf *buf)
{
    AUTO_FREE char *full =
        mem_printf("%s%s", system->root != NULL ? system->root : "", path);
    strbuf_reset(buf);
    if (fsx_read_file(full, buf, NULL) != ERR_OK) {
        strbuf_reset(buf);
    }
    return strbuf_cstr(buf);
}

/* NULL when it is not set. */
static const char *variable(const struct resources_system *system, const char *name)
{
    size_t len = strlen(name);
    for (size_t i = 0; system->environ[i] != NULL; i++) {
        const char *entry = system->environ[i];
        if (strncmp(entry, name, len) == 0 && entry[len] == '=') {
            return entry + len + 1;
        }
    }
    return NULL;
}

/* ---- CPUs and memory ---- */

static struct cpu_set own_affinity(void)
{
    struct cpu_set out = {};
    cpu_set_t set;
    CPU_ZERO(&set);
    if (sched_getaffinity(0, sizeof set, &set) != 0) {
        return out; /* a machine with more CPUs than the set can name */
    }
    for (uint32_t cpu = 0; cpu < CPUS_PER_AGENT_MAX; cpu++) {
        if (CPU_ISSET(cpu, &set)) {
            cpu_set_add(&out, cpu);
        }
    }
    return out;
}

static void
cpus_at_most(struct resources_found *found, uint64_t cpus, enum resource_source by)
{
    if (cpus != 0 && cpus < found->cpus) {
        found->cpus = (uint32_t)cpus;
        found->cpus_by = by;
    }
}

static void
memory_at_most(struct resources_found *found, uint64_t bytes, enum resource_source by)
{
    if (bytes != 0 && (found->memory_bytes == 0 || bytes < found->memory_bytes)) {
        found->memory_bytes = bytes;
        found->memory_by = by;
    }
}

static void find_cpus(const struct resources_system *system,
                      struct resources_found *found)
{
    AUTO_STRBUF struct strbuf buf = STRBUF_INIT(TEXT_BYTES_MAX);
    struct cpu_set online = {};
    IGNORE_ERR(limit_text_cpu_list(
                   text_of(system, "/sys/devices/system/cpu/online", &buf), &online),
               "then there are none");
    found->allowed = system->affinity != NULL ? *system->affinity : own_affinity();
    uint32_t all = cpu_set_count(&online);
    uint32_t allowed = cpu_set_count(&found->allowed);
    long counted = allowed > 0 ? 0 : sysconf(_SC_NPROCESSORS_ONLN);
    found->cpus = allowed > 0 ? allowed : counted > 0 ? (uint32_t)counted : 1;
    found->cpus_by = found->cpus < all ? RESOURCES_BY_AFFINITY : RESOURCES_BY_MACHINE;
}

/* Both versions: controllers may be divided among them. */
static void find_groups(const struct resources_system *system,
                        struct resources_found *found)
{
    static const struct {
        const char *controller;
        cgroup_limit_fn cpus, memory;
    } kinds[] = {
        { "", cgroup_cpus_v2, cgroup_memory_v2 },
        { "cpu", cgroup_cpus_v1, NULL },
        { "memory", NULL, cgroup_memory_v1 },
    };
    const char *root = system->root != NULL ? system->root : "";
    AUTO_STRBUF struct strbuf mounts = STRBUF_INIT(TEXT_BYTES_MAX);
    AUTO_STRBUF struct strbuf groups = STRBUF_INIT(TEXT_BYTES_MAX);
    text_of(system, "/proc/self/mountinfo", &mounts);
    text_of(system, "/proc/self/cgroup", &groups);
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        struct cgroup group = {};
        if (!cgroup_find(strbuf_cstr(&mounts), strbuf_cstr(&groups),
                         kinds[i].controller, &group)) {
            continue;
        }
        if (kinds[i].cpus != NULL) {
            cpus_at_most(found, cgroup_least(&group, root, kinds[i].cpus),
                         RESOURCES_BY_CGROUP);
        }
        if (kinds[i].memory != NULL) {
            memory_at_most(found, cgroup_least(&group, root, kinds[i].memory),
                           RESOURCES_BY_CGROUP);
        }
        cgroup_fini(&group);
    }
}

static void find_slurm(const struct resources_system *system,
                       struct resources_found *found)
{
    struct slurm_texts texts = { .cpus_on_node = variable(system, "SLURM_CPUS_ON_NODE"),
                                 .gtids = variable(system, "SLURM_GTIDS"),
                                 .mem_per_node = variable(system, "SLURM_MEM_PER_NODE"),
                                 .mem_per_cpu = variable(system, "SLURM_MEM_PER_CPU") };
    if (texts.cpus_on_node == NULL) {
        return; /* not on a node of an allocation */
    }
    cpus_at_most(found, limit_text_slurm_cpus(&texts), RESOURCES_BY_SLURM);
    memory_at_most(found, limit_text_slurm_memory(&texts), RESOURCES_BY_SLURM);
}

/* PBS Pro says how many CPUs or threads there are (NCPUS), Torque how many processes on
 * each host. Others set NCPUS too, so it counts in a job only. */
static uint32_t pbs_cpus(const struct resources_system *system, const char *host)
{
    AUTO_STRBUF struct strbuf buf = STRBUF_INIT(TEXT_BYTES_MAX);
    const char *nodes = variable(system, "PBS_NODEFILE");
    const char *cpus = variable(system, "PBS_NUM_PPN");
    cpus = cpus != NULL ? cpus : variable(system, "NCPUS");
    if (variable(system, "PBS_JOBID") == NULL) {
        return 0;
    }
    uint32_t said = cpus != NULL ? limit_text_count(cpus) : 0;
    uint32_t slots =
        nodes != NULL ? limit_text_host_slots(text_of(system, nodes, &buf), host) : 0;
    return MAX_OF(said, slots);
}

/* A slot of a job with CPUs of its own may have several: they are what counts then. */
static uint32_t lsf_cpus(const struct resources_system *system, const char *host)
{
    const char *hosts = variable(system, "LSB_MCPU_HOSTS");
    const char *slots = variable(system, "LSB_DJOB_NUMPROC");
    if (variable(system, "LSB_BIND_CPU_LIST") != NULL) {
        return 0;
    }
    return hosts != NULL   ? limit_text_host_slots(hosts, host)
           : slots != NULL ? limit_text_count(slots)
                           : 0;
}

static uint32_t sge_cpus(const struct resources_system *system, const char *host)
{
    AUTO_STRBUF struct strbuf buf = STRBUF_INIT(TEXT_BYTES_MAX);
    const char *hosts = variable(system, "PE_HOSTFILE");
    const char *slots = variable(system, "NSLOTS");
    uint32_t here =
        hosts != NULL ? limit_text_host_slots(text_of(system, hosts, &buf), host) : 0;
    return here > 0 ? here : slots != NULL ? limit_text_count(slots) : 0;
}

/* Of a line such as "Cpus = 4"; 0: there is none. */
static uint32_t ad_number(const char *ad, struct str start)
{
    struct str rest = str_from(ad);
    uint64_t number = 0;
    for (struct str line; str_split_next(&rest, '\n', &line);) {
        if (str_starts(line, start)
            && num_parse_u64(str_sub(line, start.len, line.len), &number) == ERR_OK) {
            return (uint32_t)number;
        }
    }
    return 0;
}

static void find_htcondor(const struct resources_system *system,
                          struct resources_found *found)
{
    AUTO_STRBUF struct strbuf buf = STRBUF_INIT(TEXT_BYTES_MAX);
    const char *path = variable(system, "_CONDOR_MACHINE_AD");
    if (path != NULL) {
        const char *ad = text_of(system, path, &buf);
        found->job_threads = ad_number(ad, STR_LIT("Cpus = "));
        cpus_at_most(found, found->job_threads, RESOURCES_BY_HTCONDOR);
        memory_at_most(found, (uint64_t)ad_number(ad, STR_LIT("Memory = ")) << 20,
                       RESOURCES_BY_HTCONDOR);
    }
}

/* Few clusters of these hold jobs to what they asked for. */
static void find_jobs(const struct resources_system *system,
                      struct resources_found *found)
{
    char own[HOST_SIZE] = "";
    const char *host = system->host != NULL ? system->host : own;
    if (gethostname(own, sizeof own - 1) != 0) {
        own[0] = '\0';
    }
    found->job_threads = pbs_cpus(system, host);
    cpus_at_most(found, found->job_threads, RESOURCES_BY_PBS);
    find_htcondor(system, found);
    cpus_at_most(found, lsf_cpus(system, host), RESOURCES_BY_LSF);
    cpus_at_most(found, sge_cpus(system, host), RESOURCES_BY_SGE);
}

static void find_job_id(const struct resources_system *system,
                        struct resources_found *found)
{
    /* Other programs set JOB_ID too. */
    const char *names[] = { "SLURM_JOB_ID", "PBS_JOBID", "LSB_JOBID", "_CONDOR_SLOT",
                            variable(system, "SGE_TASK_ID") != NULL ? "JOB_ID" : "" };
    for (size_t i = 0; i < ARRAY_LEN(names) && found->job_id == NULL; i++) {
        const char *id = variable(system, names[i]);
        found->job_id = id != NULL && id[0] != '\0' ? id : NULL;
    }
    found->job_node = variable(system, "SLURMD_NODENAME");
}

/* ---- devices ---- */

/* True when the variable is set: what it shows is all that there is for us. */
static bool gpus_by(const struct resources_system *system,
                    const char *name,
                    const char *variable_name,
                    struct resources_found *found)
{
    const char *text = variable(system, name);
    if (text == NULL) {
        return false;
    }
    bool by_slurm = strcmp(name, variable_name) != 0;
    gpus_parse_visible(strcmp(text, HTCONDOR_NO_GPU) == 0 ? "" : text, &found->gpus);
    found->gpus.variable = variable_name;
    const char *order = text_or(variable(system, "CUDA_DEVICE_ORDER"), "");
    found->gpus.by_bus = by_slurm || strcmp(order, "PCI_BUS_ID") == 0;
    found->gpus_by = by_slurm ? RESOURCES_BY_SLURM : RESOURCES_BY_VARIABLE;
    return true;
}

/* Slurm numbers the devices of the machine, the driver's libraries those we may open.
 * Numbers that are not among them say no more than how many there are. */
static void gpus_renumber(const struct gpu_nodes *nodes, struct gpus *gpus)
{
    uint64_t mask = 0;
    for (size_t i = 0; i < gpus->len; i++) {
        uint32_t at = 0;
        while (at < nodes->len && nodes->open[at] != gpus->numbers[i]) {
            at++;
        }
        mask |= at < nodes->len ? (uint64_t)1 << at : 0;
    }
    size_t wanted = MIN_OF(gpus->len, nodes->len);
    struct gpus found = { .variable = gpus->variable };
    gpus_count(nodes->len, &found);
    gpus_keep(&found, mask, wanted);
    found.variable = gpus->variable;
    *gpus = found;
}

/* Whether CUDA_VISIBLE_DEVICES has the machine's numbers for confined devices: CUDA
 * would not find them. */
static bool has_machine_numbers(const struct gpu_nodes *nodes, const struct gpus *gpus)
{
    bool beyond = false;
    for (size_t i = 0; i < gpus->len; i++) {
        beyond = beyond
                 || (isdigit((unsigned char)gpus->names[i][0])
                     && gpus->numbers[i] >= nodes->len);
    }
    return beyond && nodes->len > 0;
}

/* Returns whether they are AMD's. */
static bool find_nodes(const char *root, bool probe, struct gpu_nodes *nodes)
{
    gpu_nodes_nvidia(root, probe, nodes);
    if (nodes->all > 0) {
        return false;
    }
    gpu_nodes_amd(root, nodes);
    return nodes->all > 0;
}

static void find_gpus(const struct resources_system *system,
                      struct resources_found *found)
{
    const char *root = system->root != NULL ? system->root : "";
    struct gpu_nodes nodes;
    bool is_amd = find_nodes(root, found->job_id != NULL, &nodes);
    bool needs_list = gpu_nodes_are_incomplete(root, &nodes);
    const char *by = is_amd ? GPUS_BY_ROCR : GPUS_BY_CUDA;
    bool is_limited = nodes.len < nodes.all;
    if (is_amd && gpus_by(system, GPUS_BY_HIP, GPUS_BY_HIP, found)) {
        return;
    }
    /* AMD's runtime obeys CUDA's variable too. */
    if (gpus_by(system, by, by, found)
        || gpus_by(system, GPUS_BY_CUDA, GPUS_BY_CUDA, found)) {
        if (is_limited && found->job_id != NULL
            && has_machine_numbers(&nodes, &found->gpus)) {
            gpus_renumber(&nodes, &found->gpus);
        } else if (found->job_id == NULL && (nodes.len > 0 || needs_list)) {
            /* CUDA ignores the rest of the list as well. */
            found->gpus.len = gpu_list_first_missing(root, &nodes, &found->gpus);
        }
        return;
    }
    if (gpus_by(system, "SLURM_STEP_GPUS", by, found)
        || gpus_by(system, "SLURM_JOB_GPUS", by, found)) {
        if (is_limited) {
            gpus_renumber(&nodes, &found->gpus);
        }
        return;
    }
    gpus_count(nodes.len, &found->gpus);
    if (needs_list || (!is_amd && (system->asks_driver || nodes.all == 0))) {
        gpu_list_devices(root, &found->gpus);
    }
    found->gpus.variable = by;
    found->gpus_by = is_limited ? RESOURCES_BY_DEVICES : RESOURCES_BY_MACHINE;
}

enum err_code resources_check_gpus(const char *list, struct err *err)
{
    struct gpus gpus;
    struct gpu_nodes nodes;
    if (gpus_parse(list, "--gpus", &gpus, err) != ERR_OK) {
        return err->code;
    }
    find_nodes("", false, &nodes);
    size_t missing = gpu_list_first_missing("", &nodes, &gpus);
    if (missing == gpus.len) {
        return ERR_OK;
    }
    AUTO_STRBUF struct strbuf names = STRBUF_INIT(TEXT_BYTES_MAX);
    struct gpus all;
    gpus_count(nodes.len, &all);
    gpu_list_devices("", &all);
    for (size_t i = 0; i < all.len; i++) {
        strbuf_addf(&names, "%s%s", i > 0 ? "," : "", all.names[i]);
    }
    return err_set(err, ERR_USAGE,
                   "this machine has no GPU %s: --gpus takes a list of devices, not a "
                   "count; for all of them, pass --gpus %s",
                   gpus.names[missing], strbuf_cstr(&names));
}

void resources_print_gpu_slots(size_t count, bool are_shared, struct strbuf *out)
{
    struct resources_found found;
    struct gpu_candidate loads[GPUS_PER_AGENT_MAX];
    uint64_t mask = 0;
    resources_find(&(struct resources_system){ .asks_driver = true }, &found);
    gpu_list_loads(&found.gpus, loads);
    for (size_t i = 0; i < found.gpus.len; i++) {
        if (i >= count && found.job_id == NULL && loads[i].is_busy) {
            break;
        }
        mask |= (uint64_t)1 << found.gpus.numbers[loads[i].at];
        if ((i + 1) % count == 0) {
            gpus_print_env(&found.gpus, mask, out);
            if (are_shared) {
                gpus_print_sharing(gpus_sharing_unset((const char *const *)environ),
                                   out);
            }
            strbuf_addc(out, '\n');
            mask = 0;
        }
    }
}

/* ---- all ---- */

void resources_find(const struct resources_system *system,
                    struct resources_found *found)
{
    struct resources_system looked_at = *system;
    AUTO_STRBUF struct strbuf buf = STRBUF_INIT(TEXT_BYTES_MAX);
    if (looked_at.environ == NULL) {
        looked_at.environ = (const char *const *)environ;
    }
    memset(found, 0, sizeof *found);
    find_cpus(&looked_at, found);
    found->memory_bytes =
        limit_text_meminfo(text_of(&looked_at, "/proc/meminfo", &buf), "MemTotal:");
    find_groups(&looked_at, found);
    find_slurm(&looked_at, found);
    find_jobs(&looked_at, found);
    find_job_id(&looked_at, found);
    find_gpus(&looked_at, found);
}

enum err_code resources_override(struct resources_found *found,
                                 const struct resources_wanted *wanted,
                                 struct err *err)
{
    const char *variable_name = found->gpus.variable;
    if (wanted->gpus != NULL) {
        enum err_code code = gpus_parse(wanted->gpus, "--gpus", &found->gpus, err);
        if (code != ERR_OK) {
            return code;
        }
        found->gpus.variable = variable_name;
        found->gpus_by = RESOURCES_BY_OPTION;
    }
    if (wanted->cpus > 0) {
        found->cpus = wanted->cpus;
        found->cpus_by = RESOURCES_BY_OPTION;
    }
    if (wanted->memory_bytes > 0) {
        found->memory_bytes = wanted->memory_bytes;
        found->memory_by = RESOURCES_BY_OPTION;
    }
    return ERR_OK;
}

static const char *source_text(enum resource_source source)
{
    static const char *const texts[RESOURCES_BY_NR] = {
#define RESOURCE_SOURCE_TEXT(suffix, text) [RESOURCES_BY_##suffix] = (text),
        RESOURCE_SOURCES(RESOURCE_SOURCE_TEXT)
    };
    return texts[source];
}

void resources_print_cpus(const struct resources_found *found, struct strbuf *out)
{
    strbuf_addf(out, "%u cpu%s (%s)", found->cpus, found->cpus == 1 ? "" : "s",
                source_text(found->cpus_by));
}

void resources_print_memory(const struct resources_found *found, struct strbuf *out)
{
    char size[NUM_TEXT_SIZE];
    num_format_size_about(found->memory_bytes, size);
    if (found->memory_bytes == 0) {
        strbuf_adds(out, "an unknown amount of memory");
        return;
    }
    strbuf_addf(out, "%s of memory (%s)", size, source_text(found->memory_by));
}

void resources_print_gpus(const struct resources_found *found, struct strbuf *out)
{
    if (found->gpus.len == 0) {
        strbuf_adds(out, "no gpu");
        return;
    }
    strbuf_addf(out, "%zu gpu%s (%s)", found->gpus.len, found->gpus.len == 1 ? "" : "s",
                source_text(found->gpus_by));
}
