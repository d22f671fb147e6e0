#!/bin/sh
# Installs what is missing, builds winnow into build/, runs a real sweep (XGBoost on handwritten
# digits, under a minute) and shows its best trial, with the gain over XGBoost's defaults, and
# saves an HTML report. WINNOW_WEB=OFF leaves out the web page, and with it npm and the report.
set -eu
cd "$(dirname "$0")/.."
scripts/bootstrap.sh build web demo
. scripts/environment.sh
WINNOW_TESTS=OFF scripts/build.sh release
printf '== winnow run examples/xgboost-digits/sweep.yaml\n'
# Another python3 on the PATH may not have XGBoost.
PATH=$prefix/bin:$PATH build/winnow run examples/xgboost-digits/sweep.yaml
echo "  winnow init --try python train.py  # write a sweep file for your own program"
if [ "${WINNOW_WEB-}" != OFF ]; then
    build/winnow report last -o "$PWD/build/demo.html"
fi
echo "To use these commands: export PATH=\"$PWD/build:\$PATH\""
