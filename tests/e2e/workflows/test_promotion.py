# SPDX-License-Identifier: Apache-2.0
"""Random workflow runs, checks, decisions and rollbacks by two users, against a reference model."""

import json
import random

from lab import equal, main

# Predicts x + BIAS, and stamps every save as MLflow does.
TRAIN = """mkdir model
cat >model/MLmodel <<END
flavors: {command: {run: sh m.sh, rows: id+csv}}
signature: {inputs: '[{"name": "x", "type": "long"}]'}
model_uuid: '$PWD $$'
END
echo 'read -r h; while IFS=, read -r id x; do echo "$id $((x + '$1'))"; done' >model/m.sh
"""
# Labels are x + offset, so a model's error is abs(bias - offset).
OFFSETS = {"near": 0, "far": 4}


class Reference:
    """A version is a pair of its user and its bias. Only ann may move a protected alias."""

    def __init__(self, protected):
        self.protected = protected
        self.numbers, self.results = {("owner", 9): 1}, {}
        self.champion = ("owner", 9)
        self.promoted, self.rolled_back, self.rejected, self.open = set(), set(), set(), set()

    def check(self, version, data, limit):
        self.numbers.setdefault(version, len(self.numbers) + 1)
        passed = abs(version[1] - OFFSETS[data]) < limit
        self.results.setdefault(version, {})[data, limit] = passed
        return passed

    def move(self, version, by_hand):
        if by_hand:
            self.rolled_back |= self.promoted
        self.rolled_back.discard(version[1])
        self.promoted.add(version[1])
        self.champion, self.open = version, set()

    def promote(self, user, version, passed, overrides):
        if not passed:
            return "failed"
        if version == self.champion:
            return "promoted"
        if version[1] in self.rolled_back and not overrides:
            return "rolled back"
        if version[1] in self.rejected:
            return "rejected"
        if self.protected and user != "ann":
            self.open.add(version)
            return "requested"
        self.move(version, by_hand=False)
        return "promoted"


class Team:
    def __init__(self, lab, seed, protected):
        self.lab, self.rng, self.model = lab, random.Random(seed), Reference(protected)
        self.keys = {}
        for user in ("ann", "bob"):
            lab.winnow("users", "add", user, "--groups", "lab")
            self.keys[user] = lab.winnow("keygen", user).out.split()[0]
        lab.winnow("grant", "@lab", "RUN")
        lab.winnow("grant", "@lab", "EDIT", "*")
        lab.write("first/MLmodel", "flavors: {command: {run: cat}}\n")
        lab.winnow("models", "add", "m", lab.path("first"))
        lab.winnow("models", "alias", "m/1", "champion")
        if protected:
            lab.winnow("models", "protect", "m", "champion", "--by", "ann")
        lab.write("p/train.sh", TRAIN)
        for name, offset in OFFSETS.items():
            lab.write(f"p/{name}.csv", "x,y\n" + "".join(f"{x},{x + offset}\n" for x in range(5)))
        self.endpoint = lab.tracking()[0].wait_out(r"ready: (tcp://[0-9.:]+)").group(1)
        lab.agent(self.endpoint, "a", "--key", lab.winnow("keygen", "node").out.split()[0],
                  "--slots", "2")

    def winnow(self, user, *args, status=0):
        self.lab.winnow(*args, "--connect", self.endpoint, "--key", self.keys[user], status=status)

    def workflow(self, user):
        version, again = (user, self.rng.randint(1, 2)), self.rng.random() < 0.15
        steps = {"train": {"command": f"sh train.sh {version[1]}", "code": ["train.sh"],
                           "model": {"path": "model", "register": "m"}}}
        order, passed = self.rng.sample(list(OFFSETS), 2), True
        for data in order:
            limit = self.rng.choice([2, 5, 5, 5])
            steps[data] = {"check": {"model": "train", "data": f"{data}_rows",
                                     "require": f"mae < {limit}"}}
            passed &= self.model.check(version, data, limit)
        steps["near"]["check"]["alias"] = "champion"
        path = self.lab.write("p/w.yaml", json.dumps({
            "sweep": 1, "name": "w", "inputs": {f"{d}_rows": f"{d}.csv" for d in OFFSETS},
            "steps": steps}))
        outcome = self.model.promote(user, version, passed, again)
        self.winnow(user, "submit", path, *["--again", "near"] * again,
                    status=0 if outcome == "promoted" else 99)
        return outcome

    def check(self, user):
        version, limit = self.rng.choice(list(self.model.results)), self.rng.choice([2, 5])
        outcome = self.model.promote(user, version, self.model.check(version, "far", limit), True)
        self.winnow(user, "models", "check", f"m/{self.model.numbers[version]}", "--data",
                    "p/far.csv", "--require", f"mae < {limit}", "--alias", "champion",
                    status={"promoted": 0, "requested": 3}.get(outcome, 1))
        return outcome

    def decide(self, _user):
        version = self.rng.choice(sorted(self.model.open))
        verb = self.rng.choice(["approve", "reject"])
        self.winnow("ann", "models", verb, f"m/{self.model.numbers[version]}", "@champion")
        self.model.open.remove(version)
        if verb == "approve":
            self.model.rejected.discard(version[1])
            self.model.move(version, by_hand=True)
        else:
            self.model.rejected.add(version[1])
        return verb

    def roll_back(self, _user):
        self.winnow("ann", "models", "alias", "m/1", "champion")
        self.model.move(("owner", 9), by_hand=True)

    def act(self):
        model = self.model
        actions = ([self.workflow] * 4 + [self.check] * bool(model.results)
                   + [self.decide] * 6 * bool(model.open)
                   + [self.roll_back] * 2 * (model.champion[0] != "owner"))
        return self.rng.choice(actions)(self.rng.choice(["ann", "bob"]))


def play(lab, seed, protected, outcomes):
    team = Team(lab, seed, protected)
    model, seen = team.model, []
    for _ in range(24):
        seen.append(team.act())
        equal(lab.json("models", "show", "m@champion")["version"], model.numbers[model.champion])
        equal({row["version"] for row in lab.json("models", "requests")},
              {model.numbers[version] for version in model.open})
    assert outcomes <= set(seen), seen
    for version, results in model.results.items():
        checks = lab.json("models", "show", f"m/{model.numbers[version]}")["checks"]
        equal([check["passed"] for check in checks], sorted(results.values()))


def open_alias(lab):
    play(lab, 0, False, {"promoted", "failed", "rolled back"})


def protected_alias(lab):
    play(lab, 1, True, {"promoted", "failed", "rolled back", "rejected", "approve"})


main(open_alias, protected_alias)
