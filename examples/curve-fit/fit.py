# SPDX-License-Identifier: Apache-2.0
"""Fits a polynomial to 96 noisy points by gradient descent:
python3 fit.py LR MOMENTUM BATCH [TERMS]"""

import random
import sys
import time

lr, momentum, batch = float(sys.argv[1]), float(sys.argv[2]), int(sys.argv[3])
terms = int(sys.argv[4]) if len(sys.argv) > 4 else 4  # of a cubic
rng = random.Random(1)
points = []
for i in range(96):
    x = i / 48 - 1
    points.append((x, 2 * x ** 3 - x + 0.5 + rng.gauss(0, 0.05)))
assert len(points) % batch == 0, f"96 points do not fit into batches of {batch}"

weights, speed = [0.0] * terms, [0.0] * terms
print(f"terms={terms}")
for epoch in range(1, 28):
    rng.shuffle(points)
    for start in range(0, len(points), batch):
        slope = [0.0] * terms
        for x, y in points[start:start + batch]:
            off = sum(w * x ** k for k, w in enumerate(weights)) - y
            for k in range(terms):
                slope[k] += 2 * off * x ** k / batch
        speed = [momentum * v - lr * s for v, s in zip(speed, slope)]
        weights = [w + v for w, v in zip(weights, speed)]
    loss = sum((sum(w * x ** k for k, w in enumerate(weights)) - y) ** 2 for x, y in points) / 96
    print(f"loss={loss:.6f} step={epoch}", flush=True)
    time.sleep(0.02)  # simulates a longer training, so that there is time to prune it
