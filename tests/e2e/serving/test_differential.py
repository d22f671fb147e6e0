# SPDX-License-Identifier: Apache-2.0
"""The part `models` of scripts/peers.sh, on a few models of Debian's XGBoost and scikit-learn."""

import sys

from lab import equal, repo

try:
    import pandas, sklearn, xgboost  # noqa: E401, F401
except ImportError as error:
    print(f"skipped: python3-{error.name} is not installed")
    sys.exit(0)

sys.path.append(repo("tests", "peers"))
from models import run  # noqa: E402

# Most XGBoost models run without Python, and cost a tenth of a pipeline.
LIBRARIES = dict(enumerate(["sklearn"] * 6 + ["xgboost"] * 24))

results = run.run_models(1, LIBRARIES, jobs=2, keep_refused=False)
run.print_summary(results)
# A percentage means little for so few models. Each must be served, except that XGBoost 1.7 does
# not save its categories: then it must be served once the metadata has them.
equal([result.number for result in results
       if (result.remedied or result).outcome.state != run.EQUAL], [], "models not served")
equal({runtime for result in results for runtime in result.runtimes}, {"libxgboost", "python"})
