/* SPDX-License-Identifier: Apache-2.0 */
/* run_name.c – see run_name.h. */
#include "core/tracking/run_name.h"

#include <strings.h>

#include "base/base.h"
#include "base/rng.h"

static const char *const first[] = {
    "amber",  "brave", "calm",   "clever", "crisp",  "dapper",  "eager", "early",
    "fair",   "fleet", "gentle", "glad",   "golden", "grand",   "hardy", "honest",
    "jolly",  "keen",  "kind",   "light",  "lively", "loyal",   "lucky", "mellow",
    "merry",  "mild",  "neat",   "nimble", "noble",  "patient", "plain", "proud",
    "quick",  "quiet", "rapid",  "ready",  "sharp",  "sober",   "solid", "spry",
    "steady", "still", "stout",  "sunny",  "swift",  "tidy",    "warm",  "wise",
};
static const char *const second[] = {
    "badger", "barley",  "beetle", "bison", "clover",  "crane", "cricket", "dove",
    "elm",    "falcon",  "fern",   "finch", "flax",    "fox",   "gull",    "hare",
    "hawk",   "heron",   "ibis",   "jay",   "kestrel", "lark",  "linden",  "lynx",
    "maple",  "marten",  "millet", "mole",  "moth",    "newt",  "oat",     "otter",
    "owl",    "pine",    "plover", "quail", "raven",   "robin", "rye",     "seal",
    "sorrel", "sparrow", "spelt",  "stoat", "swan",    "teal",  "thrush",  "wren",
};

/* The second words of MLflow's own names, which imported runs have. */
static const char mlflow_nouns[] =
    "ant ape asp auk bass bat bear bee bird boar bug calf carp cat chick chimp cod "
    "colt conch cow crab crane croc crow cub deer doe dog dolphin donkey dove duck eel "
    "elk fawn finch fish flea fly foal fowl fox frog gnat gnu goat goose grouse grub "
    "gull hare hawk hen hog horse hound jay kit kite koi lamb lark loon lynx mare "
    "midge mink mole moose moth mouse mule newt owl ox panda penguin perch pig pug "
    "quail ram rat ray robin roo rook seal shad shark sheep shoat shrew shrike shrimp "
    "skink skunk sloth slug smelt snail snake snipe sow sponge squid squirrel stag "
    "steed stoat stork swan tern toad trout turtle vole wasp whale wolf worm wren yak "
    "zebra";

char *run_name_invent(const struct run_id *id)
{
    struct rng rng = rng_stream(0, 0, str_from(id->hex), RNG_ORDER);
    uint64_t a = rng_below(&rng, ARRAY_LEN(first));
    uint64_t b = rng_below(&rng, ARRAY_LEN(second));
    return mem_printf("%s-%s-%u", first[a], second[b], (unsigned)rng_below(&rng, 1000));
}

#define LETTERS "abcdefghijklmnopqrstuvwxyz"
#define DIGITS  "0123456789"

static bool is_invented(const char *name)
{
    const char *noun = name + strspn(name, LETTERS);
    size_t len = *noun == '-' ? strspn(++noun, LETTERS) : 0;
    if (len == 0 || noun[len] != '-'
        || noun[len + 1 + strspn(noun + len + 1, DIGITS)] != '\0') {
        return false;
    }
    AUTO_FREE char *word = mem_strndup(noun, len);
    return text_is_one_of(word, second, ARRAY_LEN(second))
           || str_list_has(str_from(mlflow_nouns), ' ', word);
}

/* Ray Tune's names end like "_5f3a1_00003". */
static bool has_trial_id(const char *name)
{
    size_t len = strlen(name);
    const char *id = name + (len > 12 ? len - 12 : len);
    return id[0] == '_' && strspn(id + 1, DIGITS "abcdef") == 5 && id[6] == '_'
           && strspn(id + 7, DIGITS) == 5;
}

bool run_name_is_automatic(const char *name)
{
    const char *rest = strncasecmp(name, "trial", 5) == 0 ? name + 5 : name;
    return rest[strspn(rest, DIGITS " _-:#")] == '\0' || is_invented(name)
           || has_trial_id(name);
}
