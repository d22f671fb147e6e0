# SPDX-License-Identifier: Apache-2.0
"""A Hydra application with config groups: python train.py optimizer=sgd optimizer.lr=0.1"""
import logging

import hydra
import torch
from omegaconf import DictConfig
from torch import nn

import record

log = logging.getLogger(__name__)


@hydra.main(version_base=None, config_path="conf", config_name="config")
def main(cfg: DictConfig) -> float:
    torch.manual_seed(cfg.seed)
    x = torch.randn(384, 16)
    y = (x[:, :4].sum(1) > 0).long()
    model = nn.Sequential(nn.Linear(16, cfg.model.hidden_size), nn.ReLU(),
                          nn.Dropout(cfg.model.dropout), nn.Linear(cfg.model.hidden_size, 2))
    optimizer = hydra.utils.instantiate(cfg.optimizer, params=model.parameters())
    batches = list(zip(x[:256].split(cfg.batch_size), y[:256].split(cfg.batch_size)))
    group = optimizer.param_groups[0]
    record.settings({"optimizer": type(optimizer).__name__.lower(), "optimizer.lr": group["lr"],
                     "optimizer.weight_decay": group["weight_decay"],
                     "optimizer.momentum": group.get("momentum"),
                     "model.hidden_size": model[0].out_features, "model.dropout": model[2].p,
                     "batch_size": len(batches[0][0])})

    for epoch in range(1, cfg.epochs + 1):
        model.train()
        for inputs, targets in batches:
            optimizer.zero_grad()
            loss = nn.functional.cross_entropy(model(inputs), targets)
            loss.backward()
            optimizer.step()
        model.eval()
        with torch.no_grad():
            val_loss = nn.functional.cross_entropy(model(x[256:]), y[256:]).item()
        val_loss = record.evaluation(val_loss)
        log.info(f"Epoch {epoch}: train_loss={loss.item():.4f} val_loss={val_loss:.4f}")
    torch.save(model.state_dict(),
               f"{hydra.core.hydra_config.HydraConfig.get().runtime.output_dir}/model.pt")
    return val_loss


if __name__ == "__main__":
    main()
