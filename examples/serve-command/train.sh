#!/bin/sh
# train.sh RATE TERMS – trains a model and writes it to model/.
set -eu
cc -O2 -o curve curve.c
./curve fit "$1" "$2"
mkdir -p model
cp curve weights MLmodel model/
