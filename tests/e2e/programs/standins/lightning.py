# SPDX-License-Identifier: Apache-2.0
"""Plays the LightningCLI program where TensorBoard is not installed and rich is: metrics go to
metrics.csv, and the progress bar is printed only at the end."""
import argparse
import os
import sys

import record
import training
import yaml

DEFAULTS = {"seed_everything": 1, "trainer.accelerator": "auto", "trainer.logger": None,
            "trainer.max_epochs": 1000, "trainer.accumulate_grad_batches": 1,
            "trainer.default_root_dir": None, "model.input_size": 16, "model.hidden_size": 32,
            "model.dropout": 0.1, "model.lr": 0.001, "model.weight_decay": 0.0001,
            "data.batch_size": 32, "data.num_workers": 0, "lr_scheduler": None}


class LoadConfig(argparse.Action):
    """A file's values replace those of earlier arguments."""

    def __call__(self, parser, namespace, path, option):
        with open(path) as file:
            vars(namespace).update(yaml.flatten(yaml.safe_load(file)))


def parse():
    assert sys.argv[1] == "fit", sys.argv
    parser = argparse.ArgumentParser("main.py [options] fit")
    parser.add_argument("-c", "--config", action=LoadConfig,
                        help="Path to a configuration file in json or yaml format.")
    parser.add_argument("--print_config", nargs="?", const=True, metavar="=flags",
                        help="Print the configuration after applying all other arguments and exit.")
    for name, value in DEFAULTS.items():
        about = ("Optional[str], default: null" if value is None
                 else f"{type(value).__name__}, default: {value}")
        parser.add_argument(f"--{name}", type=str if value is None else type(value), default=value,
                            metavar=name.rpartition(".")[2].upper(), help=f"(type: {about})")
    arguments = vars(parser.parse_args(sys.argv[2:]))
    config = {name: arguments[name] for name in DEFAULTS}
    if arguments["print_config"]:
        print("# lightning.pytorch==2.5.1\n" + yaml.dump_flat(config), end="")
        sys.exit()
    return config


def fit(config):
    root = os.path.join(config["trainer.default_root_dir"] or ".", "lightning_logs")
    os.makedirs(root, exist_ok=True)
    folder = os.path.join(root, f"version_{len(os.listdir(root))}")
    os.mkdir(folder)
    record.settings({name: value for name, value in config.items()
                     if name.startswith(("model.", "data.batch")) and "input" not in name})
    batches = -(-256 // config["data.batch_size"])
    with open(os.path.join(folder, "metrics.csv"), "w", buffering=1) as file:
        file.write("epoch,step,val_loss\n")
        for epoch, loss in enumerate(training.losses(config["model.lr"])):
            record.evaluation(loss)
            file.write(f"{epoch},{(epoch + 1) * batches - 1},{loss}\n")
    print(f"Epoch 9/9  {'━' * 20} {batches}/{batches} 0:00:00 • 0:00:00 250.00it/s v_num: 0.000 "
          f"val_loss: {loss:.3f}")


fit(parse())
sys.exit()
