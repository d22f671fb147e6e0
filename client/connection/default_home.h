/* SPDX-License-Identifier: Apache-2.0 */
/* default_home.h – the home that commands use when none is given: `./.winnow`.
 *
 * For a working directory on a network file system, earlier releases put the home on
 * the local disk of the machine where the command ran. Such a home is still used on
 * that machine until `winnow move-home` moves it. */
#ifndef CLIENT_CONNECTION_DEFAULT_HOME_H
#define CLIENT_CONNECTION_DEFAULT_HOME_H

#include "base/compiler.h"

#define DEFAULT_HOME "./.winnow"
/* Names the host whose local disk has the directory's home. */
#define DEFAULT_HOME_POINTER DEFAULT_HOME "/home-on-host"

/* All are borrowed for as long as the process lives. */
const char *default_home(void);
/* The home of an earlier release on this machine; NULL: there is none. It is the one in
 * use unless DEFAULT_HOME has a store as well. */
const char *default_home_old(void);

/* The other host that has the directory's home on its local disk (owned); NULL: none is
 * known. */
char *default_home_host(void) MUST_USE;

#endif
