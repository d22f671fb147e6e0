# SPDX-License-Identifier: Apache-2.0
"""A Hydra application that saves what each job received and returned in its output directory."""
import json
import os
import sys
import time

import hydra
from hydra.core.hydra_config import HydraConfig
from omegaconf import OmegaConf

import events


def train(cfg, number):
    if cfg.behaviour == "two":
        return cfg.x, cfg.x ** 2
    if cfg.behaviour in ("none", "diverge"):
        return None if cfg.behaviour == "none" else float("nan")
    if cfg.behaviour == "raise":
        raise RuntimeError("no such data set")
    while cfg.behaviour == "held" and number > 0 and not os.path.exists("go"):
        time.sleep(0.02)
    for step in range(1, 100 if cfg.x > 1 else 4) if cfg.behaviour in ("print", "report") else ():
        if cfg.behaviour == "print":
            print(f"epoch={step} val_loss={cfg.x:.2f}")
        else:
            import winnow
            winnow.report(step, val_loss=cfg.x)
        time.sleep(0.1)
    print(f"return value: {cfg.x / 3:.2f}")
    return cfg.x / 3


@hydra.main(config_path="conf", config_name="config", version_base=None)
def main(cfg):
    job = HydraConfig.get()
    record = {"config": OmegaConf.to_container(cfg), "num": job.job.num, "cwd": os.getcwd(),
              "original_cwd": hydra.utils.get_original_cwd(), "flag": sys.flags.bytes_warning}
    with open(os.path.join(job.runtime.output_dir, "record.json"), "w") as file:
        json.dump(record, file)
    return train(cfg, job.job.num)


if __name__ == "__main__":
    main()
    events.note("script end")
