# SPDX-License-Identifier: Apache-2.0
"""The parts of scripts/peers.sh. As a program, it prints the name of the environment that the named
parts need and its packages, or "several" and the parts of each environment.

To add a part, add a row to PARTS. `check` names a function of a module in this directory. It gets
a Lab (tests/lib/lab.py) and the part's `arguments`, and returns a line for the report.
"""
import sys
from typing import NamedTuple


class Part(NamedTuple):
    packages: str  # of conda-forge, separated by spaces
    check: str
    arguments: tuple = ()
    environment: str = ""  # a key of PYTHONS


# The Python of each environment. The oldest is `requires-python` of pyproject.toml.
PYTHONS = {"": "python=3.12", "oldest": "python=3.9", "newest": "python"}


class Sweep(NamedTuple):
    program: str  # a directory in programs/
    command: str  # of winnow, which writes or prints the sweep file
    metric: str
    expected: str  # parameters that must be among the searched ones
    precision: float  # greatest error of a value as the program reports it
    options: str = ""  # of `winnow run`


SWEEPS = {
    "lightning": Sweep("lightning", "init python main.py fit --config config.yaml", "val_loss",
                       "model.lr", 1e-7),
    "hydra": Sweep("hydra", "init python train.py", "val_loss", "optimizer.lr", 5.1e-5),
    # Hydra's sweepers have no early stopping that could be converted.
    "hydra-sweeper": Sweep("hydra", "convert conf/hparams_search/optuna.yaml python train.py",
                           "val_loss", "optimizer optimizer.lr model.dropout batch_size", 5.1e-5,
                           "--set stop.pruner=auto"),
    "trainer": Sweep("trainer", "init python train.py --output_dir out --num_train_epochs 1 "
                     "--eval_strategy steps --eval_steps 0.1", "eval_loss", "learning_rate",
                     5.1e-4),
    "yaml": Sweep("yaml", "init python train.py --config config.yaml", "val_loss", "train.lr",
                  5.1e-5),
    "wandb": Sweep("wandb", "convert sweep.yaml", "val/loss",
                   "learning_rate hidden_size optimizer shuffle", 0),
}

# conda-forge does not state what LightningCLI needs: later versions of Lightning need a later
# jsonargparse, and that needs typeshed-client 2.8.2. These versions work with any typeshed-client.
LIGHTNING = "pytorch-cpu lightning<2.5.2 jsonargparse=4.37 docstring_parser typeshed-client"
HYDRA = "pytorch-cpu hydra-core"
RAY = "ray-default>=2.43 pandas pyarrow tensorboardx fsspec"  # for tune.report and tune.RunConfig
TRAINER = "pytorch-cpu transformers accelerate"
TABULAR = "mlflow-skinny xgboost lightgbm scikit-learn pandas pydantic"


def sweep_part(name, packages):
    return Part(packages, "sweeps.check_real", (SWEEPS[name],))


PARTS = {
    "lightning": sweep_part("lightning", f"{LIGHTNING} rich tensorboard"),
    "hydra": sweep_part("hydra", HYDRA),
    "hydra-sweeper": sweep_part("hydra-sweeper", HYDRA),
    "hydra-plugin": Part("hydra-core", "hydra_plugin.check_all"),
    "trainer": sweep_part("trainer", TRAINER),
    "yaml": sweep_part("yaml", "scikit-learn pyyaml"),
    "wandb": sweep_part("wandb", "scikit-learn wandb"),
    "wandb-log": Part("wandb numpy", "wandb_log.check_all"),
    "wandb-loggers": Part(f"wandb {LIGHTNING} {TRAINER}", "wandb_loggers.check_all"),
    "lightning-ranks": Part(LIGHTNING, "in_a_pool.check_lightning"),
    "checkpoints": Part(f"{LIGHTNING} {TRAINER}", "kept_checkpoints.check"),
    "apptainer": Part("apptainer", "in_a_pool.check_apptainer"),
    "optuna": Part("optuna numpy", "optuna_runner.check"),
    "optuna-mlflow": Part("optuna mlflow", "optuna_mlflow.check"),
    "optuna-import": Part("optuna", "import_optuna.check_all"),
    "exports": Part("pandas python-duckdb pyspark openjdk=17", "data_tools.check_exports"),
    "r": Part("r-mlflow", "data_tools.check_r"),
    "postgres": Part("mlflow optuna psycopg psycopg2", "mlflow_postgres.check"),
    "ray-pool": Part(RAY, "on_ray.check_pool"),
    "ray-tune": Part(RAY, "on_ray.check_tune"),
    "datasets": Part("mlflow", "mlflow_datasets.check"),
    "teams": Part("mlflow openssl", "mlflow_teams.check"),
    "feature-importance": Part("mlflow xgboost scikit-learn pandas", "feature_importance.check"),
    "models": Part("mlflow xgboost lightgbm catboost scikit-learn pandas", "models.run.check_all"),
    "oldest": Part(TABULAR, "versions.check_all", environment="oldest"),
    "newest": Part(TABULAR, "versions.check_all", environment="newest"),
}


def select(names):
    if names[:1] == ["models"] and names[1:] and names[1].startswith("-"):
        return {"models": PARTS["models"]._replace(arguments=tuple(names[1:]))}
    for name in names:
        if name not in PARTS:
            sys.exit(f"peers.sh: no part '{name}'; choose from {', '.join(PARTS)}")
    return {name: PARTS[name] for name in names or PARTS}


def main(names):
    chosen = select(names)
    environments = {part.environment for part in chosen.values()}
    if len(environments) > 1:
        print("several")
        for environment in sorted(environments):
            print(*(name for name, part in chosen.items() if part.environment == environment))
    else:
        environment, = environments
        needed = {word for part in chosen.values() for word in part.packages.split()}
        print(environment, PYTHONS[environment], *sorted(needed), sep="\n")


if __name__ == "__main__":
    main(sys.argv[1:])
