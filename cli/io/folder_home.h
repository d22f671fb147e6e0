/* SPDX-License-Identifier: Apache-2.0 */
/* folder_home.h – the home that commands use when none is given: `./.winnow`.
 *
 * For a working directory on a network file system, earlier releases put the home on
 * the local disk of the machine where the command ran. Such a home is still used on
 * that machine until `winnow move-home` moves it. */
#ifndef CLI_IO_FOLDER_HOME_H
#define CLI_IO_FOLDER_HOME_H

#include "base/compiler.h"

#define FOLDER_HOME "./.winnow"
/* Names the host whose local disk has the directory's home. */
#define FOLDER_HOME_POINTER FOLDER_HOME "/home-on-host"

/* All are borrowed for as long as the process lives. */
const char *folder_home(void);
/* The working directory's network file system; NULL: it is local. */
const char *folder_home_network(void);
/* The home of an earlier release on this machine; NULL: there is none. It is the one in
 * use unless FOLDER_HOME has a store as well. */
const char *folder_home_old(void);

/* The other host that has the directory's home on its local disk (owned); NULL: none is
 * known. */
char *folder_home_host(void) MUST_USE;

#endif
