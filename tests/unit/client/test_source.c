/* SPDX-License-Identifier: Apache-2.0 */
/* test_source.c – options and metrics found in a program's source. */
#include "tests/lib/test.h"

#include <string.h>

#include "client/init/init.h"
#include "client/init/internal.h"

/* Reads a Python script through the probe. It may import the module `imported`. */
static json_t *facts_of(const char *script, const char *imported, struct strbuf *source)
{
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    tmpdir_write(&dir, "imported.py", imported);
    char *AUTO_FREE path = mem_strdup(tmpdir_write(&dir, "train.py", script));
    char *words[] = { path, NULL };
    const struct program program = { .words = words, .len = 1 };
    json_t *facts = program_source(&program, "", source);
    assert_non_null(facts);
    return facts;
}

static bool is_python(const char *script)
{
    return !contains_any(str_from(script), "make_option(|cat(|std::");
}

static void read_options(const char *script, struct settings *out)
{
    struct strbuf AUTO_STRBUF source = STRBUF_INIT(SOURCE_BYTES_MAX);
    if (is_python(script)) {
        AUTO_JSON json_t *facts = facts_of(script, "", &source);
        facts_read_parser(json_object_get(facts, "parser"), out);
    } else {
        source_read(str_from(script), out);
    }
}

static struct inferred_objective objective_of(const char *script)
{
    struct strbuf AUTO_STRBUF source = STRBUF_INIT(SOURCE_BYTES_MAX);
    if (!is_python(script)) {
        return source_objective(str_from(script), NULL);
    }
    AUTO_JSON json_t *facts = facts_of(script, "", &source);
    return source_objective(strbuf_str(&source), facts);
}

/* The only option of a source, as "flag default type". */
static void
expect_option(const char *source, const char *flag, const char *default_value, int type)
{
    struct settings AUTO_SETTINGS settings;
    settings_init(&settings);
    read_options(source, &settings);
    assert_int_equal(settings.list.len, 1);
    const struct setting *found = &settings.list.ptr[0];
    assert_string_equal(found->flag, flag);
    assert_string_equal(found->default_value != NULL ? found->default_value : "",
                        default_value);
    assert_int_equal(found->type, type);
}

static void options_are_declared_alike(void **)
{
    expect_option("p.add_argument('-l', '--lr', type=float, default=0.1)", "--lr",
                  "0.1", SETTING_FLOAT);
    expect_option(
        "p.add_argument(\n    \"--n\", help=\"isn't (really) used\",  # a ) here\n"
        "    default=3, type=int,\n)\nq(default=9)",
        "--n", "3", SETTING_INT);
    expect_option("make_option(c(\"-t\", \"--trees\"), type=\"integer\", default=100)",
                  "--trees", "100", SETTING_INT);
    expect_option(
        "@click.option('--depth', type=click.IntRange(1, 8), default=2)\ndef f(): pass",
        "--depth", "2", SETTING_ANY);
    expect_option("p.add_argument('--size', default=4 * 16)", "--size", "",
                  SETTING_ANY);
    expect_option("p.add_argument('--lr', default=None, type=float)", "--lr", "",
                  SETTING_FLOAT);
}

static void a_bool_that_is_always_true_is_known(void **)
{
    struct settings AUTO_SETTINGS settings;
    settings_init(&settings);
    read_options("p.add_argument('--bias', type=bool, default=True)", &settings);
    assert_true(settings.list.ptr[0].always_true);
}

static void expect_metric(const char *source, const char *metric, bool max, bool sure)
{
    struct inferred_objective guess = objective_of(source);
    assert_string_equal(guess.metric, metric);
    assert_int_equal(guess.max, max);
    assert_int_equal(guess.sure, sure);
}

static void validation_comes_first(void **)
{
    expect_metric("print(f\"Epoch {e}/{n}, Train Loss: {a:.4f}, Val Loss: {b:.4f}, Val "
                  "Acc: {c}\")",
                  "Val Loss", false, true);
    expect_metric("log.info(\"epoch=%d train_loss=%.4f val_acc=%.4f\", e, a, b)",
                  "val_acc", true, true);
    expect_metric("self.log(\"train_loss\", x)\nself.log(\"val_loss\", y)", "val_loss",
                  false, true);
    expect_metric("print(f\"\\nTest set: Accuracy: {x}\\tLoss: {y}\")", "Accuracy",
                  true, false);
    expect_metric("std::cout << \"epoch: \" << e << \" loss: \" << x * x;", "loss",
                  false, true);
    expect_metric("cat(\"Mean RMSE =\", mean(rmse), \"\\n\")", "Mean RMSE", false,
                  true);
    expect_metric("import keras\nmodel.fit(x)", "loss", false, false);
    expect_metric("import keras\nmodel.fit(x, validation_split=0.1)", "val_loss", false,
                  true);
    expect_metric("import xgboost\np = {'eval_metric': ['logloss', 'auc']}\n"
                  "xgboost.train(p, d, evals=[(d, 'train'), (v, 'eval')])",
                  "eval-auc", true, true);
    expect_metric("print(f'Loss: {loss}, Train: {train_acc}, Val: {val_acc:.4f}')",
                  "Val", true, true);
    expect_metric("print('Accuracy of the network on 100 images: %d' % a)", "Accuracy",
                  true, true);
    expect_metric("loss.backward()\nprint(f'loss={loss}')", "loss", false, false);
    expect_metric("print(\"done\")", "", false, false);
}

static void the_monitored_metric_comes_first(void **)
{
    static const char lightning[] = "import lightning\nself.log('val_loss', a)\n"
                                    "self.log('val_acc', b)\n";
    static const char keras[] = "import keras\nm.fit(x, validation_split=0.1)\n";
    static const struct {
        const char *program, *arguments, *metric;
        bool max;
    } table[] = {
        { lightning, "join(a, str(b)),\n  mode='max', monitor='val_acc'", "val_acc",
          true },
        { lightning, "monitor='val/kappa2', mode='max'", "val/kappa2", true },
        { lightning, "monitor='val_gap'", "val_gap", false },
        { lightning, "monitor='val_acc', mode=mode", "val_acc", true },
        { lightning, "monitor='val_acc'", "val_loss", false },
        { lightning, "monitor='train_acc', mode='max'", "val_loss", false },
        { lightning, "monitor='step', mode='max'", "val_loss", false },
        { lightning, "), EarlyStopping(monitor='val_acc', mode='max'", "val_loss",
          false },
        { lightning,
          "monitor='val_acc', mode='max'), ModelCheckpoint(monitor='val_mae'",
          "val_loss", false },
        { keras, "p, monitor='val_accuracy', save_best_only=True", "val_accuracy",
          true },
        { keras, "p, monitor='val_accuracy'", "val_loss", false },
        { keras, "p, monitor='accuracy', save_best_only=True", "val_loss", false },
        { keras, "p, monitor='val_acc', save_best_only=True", "val_loss", false },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        AUTO_FREE char *source = mem_printf("%scallbacks = [ModelCheckpoint(%s)]\n",
                                            table[i].program, table[i].arguments);
        expect_metric(source, table[i].metric, table[i].max, true);
    }
}

static void
expect_origin(const char *source, const char *metric, enum metric_origin origin)
{
    struct inferred_objective guess = objective_of(source);
    assert_string_equal(guess.metric, metric);
    assert_int_equal(guess.origin, origin);
}

static void metrics_have_an_origin(void **)
{
    expect_origin("print(f'loss {x}')\nw.add_scalar('Loss/val', y, e)", "Loss/val",
                  ORIGIN_TENSORBOARD);
    expect_origin("w.add_scalar('val/loss', y)\nprint(f'val_loss={y}')", "val_loss",
                  ORIGIN_OUTPUT);
    expect_origin("m = {'val/acc': a}\nwandb.log(m, step=e)", "val/acc", ORIGIN_WANDB);
    expect_origin("if args.track:\n    wandb.log({'val_loss': y})\nprint(f'acc={a}')",
                  "acc", ORIGIN_OUTPUT);
    expect_origin("w.writerow(['epoch', 'val_loss'])", "val_loss", ORIGIN_CSV);
    expect_origin("self.log(f'{stage}/loss', x)", "val/loss", ORIGIN_LIGHTNING);
    expect_origin("torch.save({'val_loss': y}, p)\nprint(f'Acc: {a}')", "Acc",
                  ORIGIN_OUTPUT);
    expect_origin("print(f'best_val_loss={b}')\nprint(f'val_loss={y}')", "val_loss",
                  ORIGIN_OUTPUT);
}

/* `imported` is a module that the script imports. */
static enum start_kind start_of(const char *script, const char *imported)
{
    struct strbuf AUTO_STRBUF source = STRBUF_INIT(SOURCE_BYTES_MAX);
    char *AUTO_FREE text = mem_printf("from imported import *\n%s", script);
    AUTO_JSON json_t *facts = facts_of(text, imported, &source);
    return facts_start(facts).kind;
}

static void only_scripts_with_help_are_started(void **)
{
    static const struct {
        const char *script;
        enum start_kind kind;
    } table[] = {
        { "\"\"\"p.parse_args()\"\"\"\nprint(1)  # sys.argv\n", START_NO_ARGUMENTS },
        { "lr = float(sys.argv[1])\n", START_NO_HELP },
        { "from library import main\nmain()\n", START_NO_HELP },
        { "p = ArgumentParser(add_help=False)\np.parse_known_args()\n", START_NO_HELP },
        { "def unused():\n    return p.parse_args()\nprint(1)\n", START_NO_HELP },
        { "a = p.parse_args(args=[])\n", START_FIXED },
        { "p.parse_args()\ny = '", START_UNREADABLE },
        { "fire.Fire(main)\n", START_FIRE },
        { "a = "
          "ArgumentParser(add_help=False)\nArgumentParser(parents=[a]).parse_args()\n",
          START_HELP },
        { "@hydra.main(\n  version_base=None)\ndef main(c):\n    m.fit(x)\nmain()\n",
          START_HELP },
        { "class Cli(LightningCLI):\n    pass\nCli()\n", START_HELP },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        assert_int_equal(start_of(table[i].script, ""), table[i].kind);
    }
    assert_int_equal(source_start_other(STR_LIT("x <- commandArgs()\n")).kind,
                     START_NO_HELP);
    assert_int_equal(source_start_other(STR_LIT("parse_args(OptionParser())\n")).kind,
                     START_HELP);
}

static void work_before_the_parser_is_found(void **)
{
    static const char functions[] = "def train(a):\n    loss.backward()\n"
                                    "def options():\n    return p.parse_args()\n";
    assert_int_equal(start_of("train(options())\n", functions), START_HELP);
    assert_int_equal(start_of("train(1)\noptions()\n", functions), START_WORKS_FIRST);
    assert_int_equal(start_of("open('log', 'w')\np.parse_args()\n", ""),
                     START_WORKS_FIRST);
    assert_int_equal(start_of("p.parse_args()\n", "m.fit(x)\n"), START_WORKS_FIRST);
    assert_int_equal(
        start_of("p.parse_args()\n", "if __name__ == '__main__':\n    m.fit(x)\n"),
        START_HELP);
    assert_int_equal(
        start_of("print(1)\n", "if __name__ == '__main__':\n    p.parse_args()\n"),
        START_NO_ARGUMENTS);
}

static void statements_are_one_a_line(void **)
{
    struct strbuf AUTO_STRBUF out = STRBUF_INIT(SOURCE_BYTES_MAX);
    AUTO_JSON json_t *facts =
        facts_of("def f():\n  r'''a\nb'''\n  g('#(',  # it's\n    2)\n\nx = \\\n  1\n",
                 "", &out);
    assert_string_equal(strbuf_cstr(&out), "def f():\n  g('#(', 2)\nx = 1\n");
}

static void paths_are_evaluated(void **)
{
    static const char *const table[][2] = {
        { "os.path.join(args.log_dir, 'a.csv')", "logs/a.csv" },
        { "base / f'{name}_{time.time()}'", "logs/x/*_*" },
        { "'./runs/' + str(n)", "runs/*" },
        { "'runs/%03d/{}'.format(n)", "runs/*/*" },
        { "loop", "*" },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        struct strbuf AUTO_STRBUF source = STRBUF_INIT(SOURCE_BYTES_MAX);
        char *AUTO_FREE script =
            mem_printf("p.add_argument('--log-dir', default='logs')\n"
                       "base = Path(args.log_dir) / 'x'\nloop = loop\nopen(%s)\n",
                       table[i][0]);
        AUTO_JSON json_t *facts = facts_of(script, "", &source);
        struct inference init = { .facts = facts };
        settings_init(&init.settings);
        draft_init(&init.draft);
        facts_read_parser(json_object_get(facts, "parser"), &init.settings);
        assert_string_equal(facts_file(&init, "read", 0), table[i][1]);
        settings_fini(&init.settings);
        draft_fini(&init.draft);
    }
}

static void repeated_epochs_are_found(void **)
{
    static const char *const table[][2] = {
        { "range(start, start + 200)", "200" },
        { "tqdm(range(EPOCHS + start, 0))", NULL },
        { "tqdm(range(start, EPOCHS + start))", "30" },
        { "trange(start + 1, start + args.epochs + 1)", "12" },
        { "range(args.first, args.first + length)", "12" },
        { "range(start, start + count())", NULL },
        { "range(start, args.epochs)", NULL },
        { "range(start + 1, args.epochs + 1)", NULL },
        { "range(fixed, fixed + 5)", NULL },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        struct infer_result result = { .text = NULL };
        struct inference init = { .result = &result,
                                  .source = STRBUF_INIT(SOURCE_BYTES_MAX) };
        char *AUTO_FREE script =
            mem_printf("p.add_argument('--epochs', type=int, default=12)\n"
                       "EPOCHS = 30\nfixed = 1\nstart = 0\nlength = args.epochs\n"
                       "if args.resume:\n    saved = torch.load('a.pt')\n"
                       "    start = saved['epoch']\n    args.first = start + 1\n"
                       "for epoch in %s:\n    pass\n",
                       table[i][0]);
        AUTO_JSON json_t *facts = facts_of(script, "", &init.source);
        init.facts = facts;
        settings_init(&init.settings);
        facts_read_parser(json_object_get(facts, "parser"), &init.settings);
        resume_find(&init);
        assert_string_equal(text_or(init.resume.epochs, "none"),
                            text_or(table[i][1], "none"));
        settings_fini(&init.settings);
        strbuf_fini(&init.source);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(options_are_declared_alike),
        TEST(a_bool_that_is_always_true_is_known),
        TEST(validation_comes_first),
        TEST(the_monitored_metric_comes_first),
        TEST(metrics_have_an_origin),
        TEST(only_scripts_with_help_are_started),
        TEST(work_before_the_parser_is_found),
        TEST(statements_are_one_a_line),
        TEST(paths_are_evaluated),
        TEST(repeated_epochs_are_found),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
