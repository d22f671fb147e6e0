"""split.py FILE: splits labelled rows by time, so that all test rows are newer than training."""

import csv
import sys

with open(sys.argv[1], newline="") as source:
    rows = sorted(csv.DictReader(source), key=lambda row: float(row["time"]))
half = len(rows) // 2
for name, part in (("train.csv", rows[:half]), ("test.csv", rows[half:])):
    with open(name, "w", newline="") as out:
        writer = csv.DictWriter(out, ["distance_km", "weight_kg", "minutes"], extrasaction="ignore")
        writer.writeheader()
        writer.writerows(part)
