#!/bin/sh
# Installs what is missing, builds winnow into build/, runs a real sweep (xgboost on
# handwritten digits, well under a minute) and shows its best trial, with the gain over
# XGBoost's defaults, and saves an HTML report.
set -eu
cd "$(dirname "$0")/.."
scripts/bootstrap.sh build demo
WINNOW_TESTS=OFF scripts/build.sh release
printf '== winnow run examples/xgboost-digits/sweep.yaml\n'
build/winnow run examples/xgboost-digits/sweep.yaml
cat <<'END'
== next steps
build/winnow trials               list the trials with their parameters and results
build/winnow show last/17         show one trial and its attempts
build/winnow metrics last/17 val-mlogloss    print its learning curve
build/winnow logs last/17         print a trial's output
build/winnow runs --tree          show the sweep and its trials as nested runs
build/winnow init ./train         write a sweep file for your own program
END
printf '== winnow best last\n'
build/winnow best last
build/winnow report last -o "$PWD/build/demo.html"
