# SPDX-License-Identifier: Apache-2.0
"""Plain PyTorch, which overwrites its checkpoint in place."""
import argparse

import torch
from torch.utils.data import default_collate

import events
import task

parser = argparse.ArgumentParser()
parser.add_argument("--lr", type=float, default=0.1)
parser.add_argument("--resume", default="", metavar="PATH", help="path to the latest checkpoint")
args = parser.parse_args()

model = task.Line()
optimizer = torch.optim.SGD(model.parameters(), args.lr, momentum=0.5)
done, best = 0, float("inf")
if args.resume:
    state = torch.load(args.resume)
    model.load_state_dict(state["model"])
    optimizer.load_state_dict(state["optimizer"])
    done, best = state["epoch"], state["best"]

for epoch in range(done + 1, task.EPOCHS + 1):
    events.spend_epoch(epoch)
    optimizer.zero_grad()
    model(**default_collate(task.TRAINING))["loss"].backward()
    optimizer.step()
    loss = model(**default_collate(task.VALIDATION))["loss"].item()
    print(f"epoch {epoch} val_loss {loss:.8f}")
    if loss < best:
        best = loss
        torch.save(model.state_dict(), "best.pt")
    torch.save({"model": model.state_dict(), "optimizer": optimizer.state_dict(), "epoch": epoch,
                "best": best}, "checkpoint.pt")
