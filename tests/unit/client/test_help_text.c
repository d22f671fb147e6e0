/* SPDX-License-Identifier: Apache-2.0 */
/* test_help_text.c – options as the usual libraries list them: tests/fixtures/help. */
#include "tests/lib/test.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/sys/fsx.h"
#include "client/init/init.h"

static const char *form_text(enum setting_form form)
{
    static const char *const texts[] = { "=", " ", "?", "plain", "entry" };
    return texts[form];
}

static const char *type_text(enum setting_type type)
{
    static const char *const texts[] = {
        "any", "int", "float", "bool", "text", "path"
    };
    return texts[type];
}

static void put_bound(double bound, struct strbuf *out)
{
    char text[NUM_TEXT_SIZE];
    num_format_f64(bound, text);
    strbuf_adds(out, isnan(bound) ? "" : text);
}

/* "--lr= float 0.1 | learning rate": flag and form, type, default, what else is known.
 */
static void print_setting(const struct setting *setting, struct strbuf *out)
{
    strbuf_addf(out, "%s%s%s%s %s", setting->flag, setting->off != NULL ? "/" : "",
                setting->off != NULL ? setting->off : "", form_text(setting->form),
                type_text(setting->type));
    if (setting->default_value != NULL) {
        strbuf_addf(out, " %s", setting->default_value);
    }
    for (size_t i = 0; i < setting->choices_len; i++) {
        strbuf_addf(out, "%s%s", i == 0 ? " {" : ",", setting->choices[i]);
    }
    strbuf_adds(out, setting->choices_len > 0 ? "}" : "");
    if (!isnan(setting->low) || !isnan(setting->high)) {
        strbuf_adds(out, " ");
        put_bound(setting->low, out);
        strbuf_adds(out, "..");
        put_bound(setting->high, out);
    }
    struct str description = str_head(str_from(setting->description), 30);
    strbuf_addf(out, "%s%s%s%.*s\n", setting->many ? " many" : "",
                setting->required ? " required" : "", description.len > 0 ? " | " : "",
                STR_ARG(description));
}

/* The settings of a fixture, one a line, and what its usage line asks for. */
static void expect(const char *name, const char *want)
{
    struct strbuf AUTO_STRBUF raw = STRBUF_INIT(HELP_BYTES_MAX);
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(HELP_BYTES_MAX);
    struct strbuf AUTO_STRBUF got = STRBUF_INIT(HELP_BYTES_MAX);
    struct settings AUTO_SETTINGS settings;
    struct err err = {};
    char path[1024];
    (void)snprintf(path, sizeof path, "%s/%s.txt", FIXTURES, name);
    settings_init(&settings);
    assert_ok(fsx_read_file(path, &raw, &err), &err);
    help_clean(strbuf_str(&raw), &text);
    if (!help_read_hydra(strbuf_str(&text), &settings)) {
        help_read(strbuf_str(&text), &settings);
    }
    struct usage usage = help_usage(strbuf_str(&text), &settings);
    for (size_t i = 0; i < settings.list.len; i++) {
        print_setting(&settings.list.ptr[i], &got);
    }
    for (size_t i = 0; i < usage.words_len; i++) {
        strbuf_addf(&got, "needs %.*s\n", STR_ARG(usage.words[i]));
    }
    assert_string_equal(strbuf_cstr(&got), want);
}

static void lists_of_argparse(void **)
{
    expect("argparse", "--help? any | show this help message and exi\n"
                       "--lr= any | initial learning rate\n"
                       "--batch-size= any 64 | input batch size for training,\n"
                       "--optimizer= any {adam,sgd}\n"
                       "--hidden= any many\n"
                       "--betas= any many\n"
                       "--nesterov? any | use it\n"
                       "--bias/--no-bias? any\n"
                       "--no-cuda? any\n"
                       "--epochs= any\n"
                       "--seed= any\n"
                       "--dropout= any\n"
                       "--weight-decay= any\n"
                       "--out= any required\n"
                       "--gamma= any 0.7 | Learning rate step gamma\n"
                       "needs data\n");
}

static void lists_of_argparse_defaults(void **)
{
    expect("argparse-defaults",
           "--help? any | show this help message and exi\n"
           "--lr= any 0.1 | initial learning rate\n"
           "--batch-size= any 64 | input batch size for training,\n"
           "--optimizer= any {adam,sgd}\n"
           "--hidden= any many\n"
           "--betas= any many\n"
           "--nesterov? any False | use it\n"
           "--bias/--no-bias? any\n"
           "--no-cuda? any\n"
           "--epochs= any\n"
           "--seed= any\n"
           "--dropout= any\n"
           "--weight-decay= any\n"
           "--out= any required\n"
           "--gamma= any 0.7 | Learning rate step gamma\n"
           "needs data\n");
}

static void lists_of_click(void **)
{
    expect("click", "--lr= float 0.1 | Learning rate.\n"
                    "--layers= int 1..8 | Layers.\n"
                    "--dropout= float 0.2 0..1\n"
                    "--optimizer= any adam {adam,sgd}\n"
                    "--bias/--no-bias? any bias | With a bias.\n"
                    "--nesterov? any\n"
                    "--data= path required\n"
                    "--width= int required | Units of a layer, and a text t\n"
                    "--help? any | Show this message and exit.\n"
                    "needs OUT\n");
}

static void lists_of_typer(void **)
{
    expect("typer", "--lr= float 0.1\n"
                    "--batch-size= int 32 1.. | Batch\n"
                    "--opt= any adam {adam,sgd}\n"
                    "--nesterov/--no-nesterov? any no-nesterov\n"
                    "--help? any | Show this message and exit.\n");
}

static void lists_of_typer_colours(void **)
{
    expect("typer-colours", "--lr= float 0.1\n"
                            "--batch-size= int 32 1.. | Batch\n"
                            "--opt= any adam {adam,sgd}\n"
                            "--nesterov/--no-nesterov? any no-nesterov\n"
                            "--help? any | Show this message and exit.\n");
}

static void lists_of_absl(void **)
{
    expect("absl", "--batch_size= int 64 | batch size\n"
                   "--data= any | where the data is\n"
                   "--hidden= any 64,32 | units\n"
                   "--lr= float 0.1 | learning rate\n"
                   "--nesterov= bool false | use it\n"
                   "--optimizer= any adam {adam,sgd} | which\n");
}

static void lists_of_jsonargparse(void **)
{
    expect("jsonargparse", "--help? any | Show this help message and exi\n"
                           "--config= any | Path to a configuration file.\n"
                           "--print_config= any | Print the configuration after \n"
                           "--lr= float 0.1 | Learning rate.\n"
                           "--hidden= int 64\n"
                           "--opt= any adam {adam,sgd}\n"
                           "--nesterov= bool False {true,false}\n"
                           "--data= any\n");
}

static void lists_of_hydra(void **)
{
    expect("hydra", "model.hiddenplain int 64\n"
                    "model.layersplain int 2\n"
                    "lrplain float 0.1\n"
                    "batch_sizeplain int 64\n"
                    "optimizer.nameplain any adam\n"
                    "optimizer.betasplain any [0.9,0.999]\n"
                    "dataplain any ./data\n"
                    "seedplain int 0\n"
                    "nesterovplain bool false\n");
}

static void lists_of_r_optparse(void **)
{
    expect("r-optparse", "--lr= any 0.1 | learning rate\n"
                         "--trees= any | number of trees\n"
                         "--kernel= any | kernel\n"
                         "--verbose? any | say more\n"
                         "--help? any | Show this help message and exi\n");
}

static void lists_of_cxxopts(void **)
{
    expect("cxxopts", "--lr= any 0.1 | Learning rate\n"
                      "--hidden= any 64 | Units\n"
                      "--nesterov? any | Use it\n"
                      "--help? any | Print usage\n");
}

static void lists_of_cli11(void **)
{
    expect("cli11", "--help? any | Print this help message and ex\n"
                    "--lr= float 0.1 | Learning rate\n"
                    "--hidden= int 64 required | Units\n"
                    "--dropout= float 0.5 0..1 | Dropout\n"
                    "--opt= text adam {adam,sgd} | Optimizer\n"
                    "--nesterov? any | Use it\n");
}

static void lists_of_boost(void **)
{
    expect("boost", "--help? any | produce help\n"
                    "--lr= any 0.10000000000000001 | learning rate\n"
                    "--hidden= any 64 | units\n"
                    "--data= any | where\n"
                    "--nesterov? any | use it\n");
}

static void lists_of_absl_cpp(void **)
{
    expect("absl-cpp", "--hidden= any 64 | units\n"
                       "--lr= any 0.1 | learning rate\n"
                       "--nesterov= bool false | use it\n");
}

static void lists_of_gflags(void **)
{
    expect("gflags", "-data= text | folder\n"
                     "-hidden= int 64 | number of units in the hidden \n"
                     "-lr= float 0.10000000000000001 | learning rate\n"
                     "-nesterov= bool false | use it\n");
}

static void lists_of_liblinear(void **)
{
    expect("liblinear", "-s  any 1 | set type of solver\n"
                        "-c  any 1 | set the parameter C\n"
                        "-p  any 0.1 | set the epsilon in loss functi\n"
                        "-e  any 0.1 | set tolerance of termination c\n"
                        "-B  any -1 | if bias >= 0, instance x becom\n"
                        "-wi  any | weights adjust the parameter C\n"
                        "-v  any | n-fold cross validation mode\n"
                        "-C? any | find parameters (C for -s 0, 2\n"
                        "-q? any | quiet mode (no outputs)\n"
                        "needs training_set_file\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(lists_of_argparse),      TEST(lists_of_argparse_defaults),
        TEST(lists_of_click),         TEST(lists_of_typer),
        TEST(lists_of_typer_colours), TEST(lists_of_absl),
        TEST(lists_of_jsonargparse),  TEST(lists_of_hydra),
        TEST(lists_of_r_optparse),    TEST(lists_of_cxxopts),
        TEST(lists_of_cli11),         TEST(lists_of_boost),
        TEST(lists_of_absl_cpp),      TEST(lists_of_gflags),
        TEST(lists_of_liblinear),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
