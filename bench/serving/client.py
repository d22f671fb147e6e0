#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Queries a server with MLflow's scoring client and prints the response as JSON.

usage: client.py MODEL PORT, with a Python that has mlflow
"""
# The libraries are not there when types are checked.
# mypy: disable-error-code="import"

import json
import sys

import numpy as np
import pandas as pd
import requests
from mlflow.pyfunc.scoring_server.client import ScoringServerClient

FLOWERS = [[5.1, 3.5, 1.4, 0.2], [6.7, 3.1, 4.7, 1.5], [6.3, 3.3, 6.0, 2.5]]
TABLE = pd.DataFrame(FLOWERS, columns=["sl", "sw", "pl", "pw"])
ASKED = {
    "iris-sklearn": (TABLE, None),
    "iris-xgboost": (TABLE, None),
    "iris-tensor": (np.array(FLOWERS), None),
    "adds": (pd.DataFrame({"x": [1.0, 2.0]}), {"add": 10.0}),
}


def main() -> None:
    model, port = sys.argv[1:]
    client = ScoringServerClient("127.0.0.1", int(port))
    client.wait_server_ready()
    data, params = ASKED[model]
    print(json.dumps(client.invoke(data, params).get_predictions().to_dict("list")))
    if data is TABLE:
        answer = requests.post(f"http://127.0.0.1:{port}/invocations", data.to_parquet(),
                               headers={"Content-Type": "application/vnd.apache.parquet"},
                               timeout=60)
        print("Parquet:", answer.status_code, answer.text[:200])


if __name__ == "__main__":
    main()
