# SPDX-License-Identifier: Apache-2.0
"""A dense network on Friedman's first regression problem: friedman.py PROBLEM RATE [cosine]."""
import math
import os
import sys

import torch  # type: ignore

EPOCHS, ROWS = 16, 2000


def main() -> None:
    torch.set_num_threads(1)
    torch.manual_seed(int(sys.argv[1]))
    x = torch.rand(3 * ROWS, 10)
    y = (10 * torch.sin(math.pi * x[:, 0] * x[:, 1]) + 20 * (x[:, 2] - 0.5) ** 2
         + 10 * x[:, 3] + 5 * x[:, 4] + torch.randn(3 * ROWS) - 14)[:, None]
    x = 2 * x - 1
    torch.manual_seed(int(os.environ["WINNOW_SEED"]))
    model = torch.nn.Sequential(torch.nn.Linear(10, 64), torch.nn.ReLU(), torch.nn.Linear(64, 64),
                                torch.nn.ReLU(), torch.nn.Linear(64, 1))
    done = 0
    if os.path.exists("last.pt"):
        done, weights = torch.load("last.pt")
        model.load_state_dict(weights)
    for epoch in range(done + 1, int(os.environ.get("WINNOW_STOP_STEP", EPOCHS)) + 1):
        torch.manual_seed(int(os.environ["WINNOW_SEED"]) + epoch)
        decay = (1 + math.cos(math.pi * (epoch - 1) / EPOCHS)) / 2 if "cosine" in sys.argv else 1
        for rows in torch.randperm(ROWS).split(32):
            model.zero_grad()
            torch.nn.functional.mse_loss(model(x[rows]), y[rows]).backward()
            for weight in model.parameters():
                weight.data -= float(sys.argv[2]) * decay * weight.grad
        torch.save((epoch, model.state_dict()), "last.pt")
        with torch.no_grad():
            loss, error = ((model(x[ROWS:]) - y[ROWS:]) ** 2).reshape(2, ROWS).mean(1).tolist()
        print(f"step={epoch} val_loss={loss} error={error}", flush=True)


main()
