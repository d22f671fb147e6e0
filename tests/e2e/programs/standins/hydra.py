# SPDX-License-Identifier: Apache-2.0
"""Plays the Hydra application: its help, config groups, overrides and run directory."""
import os
import sys
import time

import record
import training
import yaml

HELP = """train is powered by Hydra.

== Configuration groups ==
Compose your configuration from those groups (group=option)

hparams_search: optuna
optimizer: adam, sgd


== Config ==
Override anything in the config (foo.bar=value)

{}

Powered by Hydra (https://hydra.cc)
Use --hydra-help to view Hydra specific help
"""


def load(path, prefix=""):
    with open(f"conf/{path}.yaml") as file:
        return yaml.flatten(yaml.safe_load(file), prefix)


def compose(overrides):
    config = {**load(f"optimizer/{overrides.pop('optimizer', 'adam')}", "optimizer."),
              **load("config")}
    for name, text in overrides.items():
        if name not in config:
            sys.exit(f"Could not override '{name}'.\nTo append to your config use +{name}={text}")
        # Hydra's own grammar reads 1e-05 as a number.
        config[name] = int(text) if text.isdigit() else float(text)
    return config


def main():
    overrides = dict(word.split("=", 1) for word in sys.argv[1:] if not word.startswith("-"))
    folder = overrides.pop("hydra.run.dir", time.strftime("outputs/%Y-%m-%d/%H-%M-%S"))
    config = compose(overrides)
    if "--help" in sys.argv:
        print(HELP.format(yaml.dump_flat(config)))
        return
    os.makedirs(folder)  # fails where real trials would overwrite each other's model.pt
    record.settings({**config, "optimizer": config["optimizer._target_"].split(".")[-1].lower()})
    for epoch, loss in enumerate(training.losses(config["optimizer.lr"]), 1):
        record.evaluation(loss)
        print(f"[{time.strftime('%Y-%m-%d %H:%M:%S')},123][__main__][INFO] - Epoch {epoch}: "
              f"train_loss={loss / 2:.4f} val_loss={loss:.4f}")


main()
sys.exit()
