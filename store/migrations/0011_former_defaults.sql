-- SPDX-License-Identifier: Apache-2.0
-- Schema 11: stored sweep files state each default that has changed since their sweep began.
-- migrate_sweep_files.c rewrites the files.

-- The reports whose files a run has taken. An agent may repeat one long after its files
-- were hashed or deleted.
CREATE TABLE file_receipts (
    run     INTEGER NOT NULL,
    receipt INTEGER NOT NULL,
    PRIMARY KEY (run, receipt)
) STRICT, WITHOUT ROWID;
