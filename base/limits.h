/* SPDX-License-Identifier: Apache-2.0 */
/* limits.h – every named maximum, with its reason. Bytes exclude the final NUL unless
 * the name says otherwise. */
#ifndef BASE_LIMITS_H
#define BASE_LIMITS_H

#include <stddef.h>
#include <stdint.h>

/* ---- text ---- */

/* `struct err` lives on the stack of every call chain, so its message is short. */
#define ERR_MSG_SIZE 240
/* Sweep and parameter names: the sweep file allows 128 characters for a sweep. */
#define NAME_BYTES_MAX 128
/* Bytes of the longest character. What people and MLflow's clients name and write is
 * limited in characters; the limit in bytes is the room that so many may need. Who
 * checks, on whichever side, does so by core/entry.h. */
#define CHAR_BYTES_MAX 4
/* MLflow's limit for metric, parameter and tag keys. */
#define METRIC_NAME_CHARS_MAX 250
#define METRIC_NAME_BYTES_MAX (CHAR_BYTES_MAX * METRIC_NAME_CHARS_MAX)
/* MLflow's limit for a parameter's value. */
#define PARAM_VALUE_CHARS_MAX 6000
#define PARAM_VALUE_BYTES_MAX (CHAR_BYTES_MAX * PARAM_VALUE_CHARS_MAX)
/* MLflow's limit for a tag's value. */
#define TAG_VALUE_CHARS_MAX 8000
#define TAG_VALUE_BYTES_MAX (CHAR_BYTES_MAX * TAG_VALUE_CHARS_MAX)
/* Paths we build; equal to Linux PATH_MAX, so longer ones could not be opened. */
#define PATH_BYTES_MAX 4096
/* A cause ("exit status 3", "lease expired") is one line on a terminal or two. */
#define CAUSE_BYTES_MAX 512
/* An expression of `when` or `forbid`; a person wrote it. */
#define EXPR_BYTES_MAX 4096
/* Nesting of an expression; its parser and evaluator walk that deep. */
#define EXPR_DEPTH_MAX 32
/* A command after expansion; below the kernel's 128 KiB for one argument. */
#define COMMAND_BYTES_MAX ((size_t)64 * 1024)
/* Words of a command; the kernel allows more, no sweep needs more. */
#define COMMAND_WORDS_MAX 4096

/* ---- sweep ---- */

/* Parameters in a space; a suggestion is O(parameters). */
#define PARAMS_MAX 1000
/* Choices in one categorical parameter. */
#define CHOICES_MAX 10000
/* Cells of a grid: more could not be run, and the count must fit a trial number. */
#define GRID_CELLS_MAX 10000000
/* Trials in one sweep. */
#define TRIALS_MAX 100000000
/* Attempts of one trial; a retry budget beyond it is a mistake in the file. */
#define ATTEMPTS_MAX 1000
/* Trials and ranges of trials named in one `retry`. */
#define RETRY_RANGES_MAX 64
/* Versions of one sweep's file; all are kept in memory. */
#define REVISIONS_MAX 1000
/* Points tried first. */
#define ENQUEUE_MAX 100000
/* Sweeps and files that `import` of a sweep file names; each is read in full. */
#define IMPORT_SOURCES_MAX 64
/* Their results as JSON: quoted, and with the sweep file, they fit into one request. */
#define IMPORT_BYTES_MAX ((size_t)5 * 1024 * 1024)
/* `forbid` expressions. */
#define FORBID_MAX 1000
/* Patterns in `metrics`. */
#define METRIC_PATTERNS_MAX 64
/* Rules in `on_log`; an attempt remembers by a bit which ones have matched. */
#define LOG_RULES_MAX 64
/* Of a line that a rule of `on_log` matched, as much is kept in causes. */
#define LOG_LINE_SHOWN_MAX 200
/* Items of `artifacts`, and the N of `last N` and `best N`. */
#define ARTIFACT_RULES_MAX 64
#define ARTIFACT_KEEP_MAX  100
/* Who is told of a sweep: people, not a list of subscribers. */
#define NOTIFY_RULES_MAX 16
/* Notifications that wait to be delivered; more than that means that nobody takes them.
 */
#define NOTICES_MAX 256
/* Tags of one run. */
#define TAGS_MAX 1000

/* ---- search ---- */

/* A filter that names ten thousand run ids still fits. */
#define FILTER_BYTES_MAX ((size_t)512 * 1024)
/* Conditions of one filter; each may cost a look-up for every run. */
#define FILTER_CLAUSES_MAX 64
/* A pattern of LIKE: no value is longer. */
#define FILTER_PATTERN_BYTES_MAX TAG_VALUE_BYTES_MAX
/* Runs side by side in `compare`: a terminal is not wider. */
#define COMPARE_RUNS_MAX 32
/* Keys that a search is ordered by. */
#define FILTER_ORDER_KEYS_MAX 16

/* ---- documents ---- */

/* A sweep file with a long `enqueue` list still fits. */
#define YAML_BYTES_MAX ((size_t)4 * 1024 * 1024)
/* Real files nest 5 deep; the limit keeps every tree walk shallow. */
#define YAML_DEPTH_MAX 32
/* Nodes of one tree: bounds memory for files that are all brackets. As many points as
 * ENQUEUE_MAX, with as many parameters as YAML_BYTES_MAX leaves room for, still fit. */
#define YAML_NODES_MAX 1600000
/* A request body or a reply; equal to the message limit. */
#define JSON_BYTES_MAX ((size_t)8 * 1024 * 1024)
/* Our own walkers recurse to this depth (jansson itself allows 2048). */
#define JSON_DEPTH_MAX 64

/* ---- wire and metrics ---- */

/* One protobuf message; MAXMSGSIZE on every socket, checked before unpacking. */
#define MESSAGE_BYTES_MAX ((size_t)8 * 1024 * 1024)
/* Points in one metric batch; larger batches gain nothing (measured flat from 100). */
#define BATCH_POINTS_MAX 10000
/* MLflow's limit for the metrics of one request. */
#define BATCH_METRICS_MAX 1000
/* Metric names that are read from an attempt's output and files, where anything may
 * look like one; the rest are counted and said. */
#define METRIC_NAMES_PER_ATTEMPT_MAX 200
/* … and those that its program logs by name beside them, one a class perhaps; it is
 * told when it has more. */
#define METRIC_NAMES_LOGGED_MAX 10000
/* Rules of early stopping in one file: `any` of several is a handful. */
#define STOP_RULES_MAX 16
/* Steps of one trial that early stopping looks at: a step a second for a week. */
#define CURVE_STEPS_MAX 600000u
/* Trials of one message about checkpoints; there may be several messages. */
#define DROP_TRIALS_MAX 4096u
/* One line of a trial's output or of our log; longer ones are cut. */
#define LINE_BYTES_MAX ((size_t)64 * 1024)

/* Of a line, as much is searched for metrics. */
#define METRIC_TEXT_MAX (2 * LINE_BYTES_MAX)

/* Metrics files that an attempt may have; the rest are counted and said. */
#define METRIC_FILES_MAX 256
/* Lines of a metrics file that are known again when it is written anew. */
#define METRIC_FILE_LINES_MAX 100000
/* One document of JSON in such a file: the curves of a long training fit. */
#define METRIC_JSON_BYTES_MAX ((size_t)32 * 1024 * 1024)
/* Columns of a table; those beyond are not read. */
#define METRIC_COLUMNS_MAX 1000
/* A record of a TensorBoard file; those with numbers are small, longer ones are passed
 * over. */
#define EVENT_RECORD_BYTES_MAX ((size_t)64 * 1024)

/* ---- patterns ---- */

#define PATTERN_BYTES_MAX 4096
/* Named groups of one pattern, also the size of `struct pattern_match`. */
#define PATTERN_GROUPS_MAX 32
/* Steps of one search, wherever in the line it tries to start: about 2 ms. */
#define PATTERN_STEPS_MAX 200000u
/* Steps a second that the patterns of one attempt may take: 5 % of a core. A program
 * that prints 10,000 lines a second under ten ordinary patterns needs a fifth of it. */
#define SEARCH_STEPS_PER_SECOND 5000000
/* PCRE2 backtracking steps from one start. */
#define PATTERN_MATCH_LIMIT 200000
/* PCRE2 backtracking depth and heap (KiB). */
#define PATTERN_DEPTH_LIMIT    1000
#define PATTERN_HEAP_LIMIT_KIB 1024

/* ---- environments ---- */

/* One requirement, path or variable; people write them by hand. */
#define ENV_LINE_BYTES_MAX 4096
/* Entries of one list, and lines of requirement files together. */
#define ENV_LINES_MAX 10000
/* Requirement files that name each other, also in circles. */
#define ENV_FILES_MAX 100

/* ---- shares of a coordinator ---- */

/* `run.weight`: with others outside, a sweep would hardly ever have a slot. */
#define RUN_WEIGHT_MIN 0.01
#define RUN_WEIGHT_MAX 1000.0
/* `run.priority`, either way: each in use has its own books. */
#define RUN_PRIORITY_MAX 100

/* ---- store ---- */

/* Captured output of one attempt, unless told otherwise: of more the middle goes. */
#define LOG_BYTES_MAX ((uint64_t)1024 * 1024 * 1024)
/* … of which so much of the end stays for ever when the attempt failed; */
#define LOG_END_BYTES ((uint64_t)64 * 1024)
/* … the least that can be asked for: a quarter of it is the end that always stays. */
#define LOG_BYTES_MAX_LEAST ((uint64_t)256 * 1024)
/* Output of an attempt kept in the database; longer output goes on in a file. */
#define LOG_HEAD_BYTES ((uint64_t)16 * 1024)

/* ---- packages ---- */

/* Content of a project: what each agent fetches and keeps. Larger ones hold data, which
 * belongs on a shared file system. */
#define PACKAGE_BYTES_MAX ((uint64_t)4 * 1024 * 1024 * 1024)
/* Files, folders and links of a project; an environment packed by mistake has as many.
 */
#define PACKAGE_FILES_MAX ((uint64_t)200000)
/* A path within a project; leaves room for the folder it is unpacked into. */
#define PACKAGE_PATH_MAX ((size_t)2048)
/* Folders within folders. */
#define PACKAGE_DEPTH_MAX 64
/* Lines of a .winnowignore; every file is held against each. */
#define IGNORE_PATTERNS_MAX 1000
/* What a working copy has beyond its commit; longer diffs are cut. */
#define GIT_DIFF_BYTES_MAX ((size_t)1024 * 1024)
/* A .winnowignore; lines of a usual length, and comments. */
#define IGNORE_BYTES_MAX ((size_t)256 * 1024)

/* ---- shared homes ---- */

/* Without a renewal for this long, another process may take over a shared home. It is
 * shorter than an agent's lease, so that the new coordinator finds the agents at work.
 */
#define HOME_LEASE_MS 15000
/* A journal is compacted when its segments are larger than its snapshot and than this,
 * or when there are more of them than this: each one costs every reader a few round
 * trips. */
#define JOURNAL_COMPACT_BYTES_LEAST ((uint64_t)8 * 1024 * 1024)
#define JOURNAL_SEGMENTS_MAX        16
/* Starts of a coordinator's batch job without progress in between: a crash loop. */
#define COORDINATOR_JOB_STARTS_MAX 10

/* ---- artifacts ---- */

/* A file's path below its run's artifacts. */
#define ARTIFACT_PATH_BYTES_MAX ((size_t)1000)

/* ---- agents ---- */

#define AGENTS_MAX          10000
#define SLOTS_PER_AGENT_MAX 4096
#define GPUS_PER_AGENT_MAX  64
/* Machines of one job: their names are part of a trial's environment. */
#define NODES_PER_AGENT_MAX 1024
/* CPUs that a trial can be bound to; what glibc's cpu_set_t holds. */
#define CPUS_PER_AGENT_MAX 1024

#endif
