# SPDX-License-Identifier: Apache-2.0
"""Hydra's sweeper `winnow`: python train.py -m hydra/sweeper=winnow 'lr=interval(0, 1)'

Hydra imports the modules of every plugin at each start, except those whose names begin with an
underscore. Only sweeper.py and _settings.py may therefore be needed before a sweep begins.
"""
