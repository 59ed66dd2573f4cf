/*
 * Opening a data directory: lock it, finish a --fresh that was interrupted, begin a --fresh if
 * asked to, open the store, and bring the store to its newest epoch.
 */
#pragma once

#include "job/start/data_folder.h"
#include "job/start/fresh.h"

/**
 * Open a data directory. A new directory is accessible only to its user.
 * @param script  the script that opens the folder, for messages to others; or NULL
 * @return 0; MILL_EREFUSED: another engine has it, or its format is newer; MILL_ECORRUPT...
 */
int data_folder_open(struct data_folder *d, const char *path, const char *script,
                     enum fresh_mode fresh, struct error *e);

/**
 * Open a data directory that has a store, for reading. The store keeps its format.
 * @return also MILL_EINVAL: there is no store; nothing is created
 */
int data_folder_open_existing(struct data_folder *d, const char *path, struct error *e);
