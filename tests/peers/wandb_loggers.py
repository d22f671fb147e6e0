# SPDX-License-Identifier: Apache-2.0
"""Programs whose framework calls wandb.log for them."""
import os
import shutil

import parts
import sweeps
from lab import equal


def check_logger(lab, sweep, arguments, parameter, steps):
    sweeps.copy_program(lab, sweep.program)
    shutil.rmtree(lab.path("records"), ignore_errors=True)
    os.mkdir(lab.path("records"))
    lab.write("logger.yaml", f"""sweep: 1
name: {sweep.program}
command: {sweep.command.removeprefix("init ")} {arguments} --{parameter}={{{parameter}}}
objective: {{metric: {sweep.metric}, goal: min}}
space: {{{parameter}: {{choice: [0.01]}}}}
budget: {{trials: 1}}
metrics: [wandb, output]
""")
    lab.winnow("run", "logger.yaml", "--http", "none", env={"PEER_RECORDS": lab.path("records")})
    [trial] = lab.json("trials", "last")
    equal(trial["state"], "finished", lab.winnow("logs", trial["run_id"]).out)
    settings, values = sweeps.read_records(lab, trial)
    sweeps.check_settings(trial, settings)
    sweeps.check_curve(lab, sweep, trial, values)
    equal([point["step"] for point in lab.json("metrics", trial["run_id"], sweep.metric)],
          list(steps), "steps")


def check_all(lab):
    check_logger(lab, parts.SWEEPS["lightning"]._replace(precision=0),
                 "--trainer.logger=WandbLogger --trainer.logger.save_dir=logs", "model.lr",
                 range(7, 80, 8))
    check_logger(lab, parts.SWEEPS["trainer"]._replace(metric="eval/loss", precision=0),
                 "--report_to wandb", "learning_rate", range(8, 81, 8))
    return "the curves of WandbLogger and report_to=wandb are exact, at their global steps"
