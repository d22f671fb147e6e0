/* SPDX-License-Identifier: Apache-2.0 */
/* logscale.h – logarithm and exponential that give the same bits everywhere.
 *
 * A suggestion must not depend on the machine's libm, which picks other code on other
 * processors. These use only operations that IEEE 754 defines exactly. The error is a
 * few units in the last place.
 */
#ifndef CORE_SPEC_LOGSCALE_H
#define CORE_SPEC_LOGSCALE_H

/* Natural logarithm of a positive, finite x. */
double logscale_log(double x);

/* e to the power x; 0 below about -745, infinity above about 709. */
double logscale_exp(double x);

/* Stretches one end of [0, 1] as a log scale does: log(1 + k·u) / log(1 + k). A
 * negative k stretches the upper end. With k = 0, and outside that interval, u is
 * unchanged. */
double logscale_warp(double k, double u);
double logscale_unwarp(double k, double t);

#endif
