"""Simulates a delivery service: its clients' requests and its table of finished deliveries."""

import argparse
import csv
import json
import random
import time
import urllib.request

# The range of distances in km, and minutes per km.
REGIONS = {"city": (1, 10, 4.0), "country": (8, 40, 1.2)}


def order(region: str, rng: random.Random) -> dict:
    low, high, _ = REGIONS[region]
    return {"distance_km": round(rng.uniform(low, high), 2),
            "weight_kg": round(rng.uniform(0.5, 20), 2)}


def export(region: str, path: str, broken: bool = False) -> None:
    """Writes the 2,000 latest deliveries. If `broken`, some older labels are in seconds."""
    rng = random.Random(region)
    with open(path, "w", newline="") as out:
        writer = csv.DictWriter(out, ["time", "distance_km", "weight_kg", "minutes"])
        writer.writeheader()
        for i in range(2000):
            row = order(region, rng)
            minutes = rng.gauss(5 + REGIONS[region][2] * row["distance_km"]
                                + 0.2 * row["weight_kg"], 2)
            scale = 60 if broken and i < 500 else 1
            writer.writerow({"time": i, **row, "minutes": round(minutes * scale, 1)})


def request(url: str, rows: list) -> list:
    body = json.dumps({"dataframe_records": rows}).encode()
    post = urllib.request.Request(url + "/invocations", body, {"Content-Type": "application/json"})
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(post) as response:
        return json.load(response)["predictions"]


def send(region: str, url: str, seconds: float) -> None:
    rng = random.Random()
    end = time.monotonic() + seconds
    count = 0
    while time.monotonic() < end:
        request(url, [order(region, rng) for _ in range(20)])
        count += 1
        time.sleep(0.05)
    print(f"{count} requests from the {region}, and none failed")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("action", choices=("export", "send"))
    parser.add_argument("region", choices=REGIONS)
    parser.add_argument("--broken", action="store_true", help="export some labels in seconds")
    parser.add_argument("--url", default="http://127.0.0.1:5001")
    parser.add_argument("--seconds", type=float, default=10)
    args = parser.parse_args()
    if args.action == "export":
        export(args.region, "deliveries.csv", args.broken)
    else:
        send(args.region, args.url, args.seconds)
