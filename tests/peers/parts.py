# SPDX-License-Identifier: Apache-2.0
"""The parts of scripts/peers.sh.

To add a part, add a row to PARTS. `check` names a function of a module in this directory. It gets
a Lab (tests/lib/lab.py) and the part's `arguments`, and returns a line for the report.
"""
import sys
from typing import NamedTuple

LOCKED = "locked"  # the environment of packages.lock
# The other environments have 3.12. The oldest is `requires-python` of pyproject.toml.
PYTHON_VERSIONS = {"oldest": "=3.9", "newest": ""}


class Part(NamedTuple):
    packages: str  # of conda-forge, separated by spaces
    check: str
    arguments: tuple = ()
    environment: str = LOCKED  # has the packages of all parts that name it
    gate: bool = False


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
    "lightning-csv": Sweep("lightning", "init python main.py fit --config config.yaml "
                           "--trainer.logger=CSVLogger --trainer.logger.save_dir=logs", "val_loss",
                           "model.lr", 1e-7),
    "hydra": Sweep("hydra", "init python train.py", "val_loss", "optimizer.lr", 5.1e-5),
    # Hydra's sweepers have no early stopping that could be converted.
    "hydra-sweeper": Sweep("hydra", "convert conf/hparams_search/optuna.yaml python train.py",
                           "val_loss", "optimizer optimizer.lr model.dropout batch_size", 5.1e-5,
                           "--set stop.pruner=auto --set run.preload=true"),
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
TRAINER = "pytorch-cpu transformers accelerate datasets"
WANDB = "wandb>=0.22"  # or the solver may prefer a newer protobuf to a current W&B
TABULAR = "mlflow-skinny xgboost lightgbm scikit-learn pandas pydantic"


def gate_part(packages, check, *arguments):
    return Part(packages, check, arguments, gate=True)


def sweep_part(name, packages):
    return gate_part(packages, "sweeps.check_sweep", SWEEPS[name])


def model_part(program, packages):
    return gate_part(packages, f"best_model.check_{program}")


# The gate's longest parts come first, so that its two jobs finish together.
PARTS = {
    "wandb-log": gate_part(f"{WANDB} numpy", "wandb_log.check_all"),
    "trainer-resume": gate_part(TRAINER, "resuming.check_local", "trainer"),
    "lightning-resume": gate_part(LIGHTNING, "resuming.check_local", "lightning"),
    "trainer-further": gate_part(TRAINER, "further.check", "trainer"),
    "lightning-further": gate_part(LIGHTNING, "further.check", "lightning"),
    "pytorch-resume": gate_part("pytorch-cpu", "resuming.check_local", "pytorch"),
    "trainer-model": model_part("trainer", TRAINER),
    "lightning-model": model_part("lightning", f"{LIGHTNING} rich tensorboard"),
    "lightning-csv": sweep_part("lightning-csv", f"{LIGHTNING} rich"),
    "trainer": sweep_part("trainer", TRAINER),
    "wandb": sweep_part("wandb", f"{WANDB} scikit-learn"),
    "wandb-loggers": gate_part(f"{WANDB} {LIGHTNING} {TRAINER}", "wandb_loggers.check_all"),
    "hydra": sweep_part("hydra", HYDRA),
    "hydra-sweeper": sweep_part("hydra-sweeper", HYDRA),
    "hydra-convert": gate_part("hydra-core", "hydra_convert.check_all"),
    "hydra-model": model_part("hydra", HYDRA),
    "mlflow-model": model_part("mlflow", "mlflow scikit-learn"),
    "wandb-model": model_part("wandb", f"{WANDB} scikit-learn"),
    "optuna-model": model_part("optuna", "optuna scikit-learn"),
    "yaml": sweep_part("yaml", "scikit-learn pyyaml"),
    "uv": gate_part("uv", "managers.check", "uv"),

    "lightning": sweep_part("lightning", f"{LIGHTNING} rich tensorboard")._replace(gate=False),
    "hydra-plugin": Part("hydra-core", "hydra_plugin.check_all"),
    "wandb-latency": Part(WANDB, "wandb_log.check_latency"),
    "lightning-ranks": Part(LIGHTNING, "in_a_pool.check_lightning"),
    "checkpoints": Part(f"{LIGHTNING} {TRAINER}", "kept_checkpoints.check"),
    "trainer-jobs": Part(TRAINER, "resuming.check_slurm", ("trainer",)),
    "lightning-jobs": Part(LIGHTNING, "resuming.check_slurm", ("lightning",)),
    "requeue-jobs": Part(LIGHTNING, "resuming.check_slurm", ("requeue",)),
    "pytorch-jobs": Part("pytorch-cpu", "resuming.check_slurm", ("pytorch",)),
    "optuna": Part("optuna numpy", "optuna_runner.check"),
    "optuna-mlflow": Part("optuna mlflow", "optuna_mlflow.check"),
    "optuna-import": Part("optuna", "import_optuna.check_all"),
    "datasets": Part("mlflow", "mlflow_datasets.check"),
    "teams": Part("mlflow openssl", "mlflow_teams.check"),

    "apptainer": Part("apptainer", "in_a_pool.check_apptainer", environment="apptainer"),
    "poetry": Part("poetry", "managers.check", ("poetry",), environment="poetry"),
    "exports": Part("pandas python-duckdb pyspark openjdk=17", "data_tools.check_exports",
                    environment="spark"),
    "r": Part("r-mlflow", "data_tools.check_r", environment="r"),
    "ray-pool": Part(RAY, "on_ray.check_pool", environment="ray"),
    "ray-tune": Part(RAY, "on_ray.check_tune", environment="ray"),
    "postgres": Part("mlflow optuna psycopg psycopg2", "mlflow_postgres.check",
                     environment="mlflow"),
    "feature-importance": Part("mlflow xgboost scikit-learn pandas", "feature_importance.check",
                               environment="mlflow"),
    "native-datasets": Part("optuna xgboost lightgbm catboost pandas", "native_datasets.check",
                            environment="mlflow"),
    "models": Part("mlflow xgboost lightgbm catboost scikit-learn pandas", "models.run.check_all",
                   environment="mlflow"),
    "oldest": Part(TABULAR, "versions.check_all", environment="oldest"),
    "newest": Part(TABULAR, "versions.check_all", environment="newest"),
}
GROUPS = {"gate": [name for name, part in PARTS.items() if part.gate]}


def select(words):
    """Returns the names of the parts, and the options for them."""
    if words[:1] == ["models"] and words[1:] and words[1].startswith("-"):
        return words[:1], words[1:]
    for word in words:
        if word not in PARTS and word not in GROUPS:
            sys.exit(f"peers.sh: no part '{word}'; choose from {', '.join([*GROUPS, *PARTS])}")
    names = (name for word in words or PARTS for name in GROUPS.get(word, [word]))
    return list(dict.fromkeys(names)), []
