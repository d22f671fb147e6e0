-- SPDX-License-Identifier: Apache-2.0
-- Schema 9: users, permissions, approvals and the audit log.

-- ---- users, tokens and grants (store/access/) ----

-- Users and groups. Rows are never deleted, so that a name is never given again.
CREATE TABLE subjects (
    id         INTEGER PRIMARY KEY,
    name       TEXT NOT NULL UNIQUE, -- alice, @lab or everybody
    admin      INTEGER NOT NULL DEFAULT 0,
    uid        INTEGER UNIQUE,       -- of the linked Unix account
    account    TEXT,                 -- its name when it was linked
    created_ms INTEGER NOT NULL,
    removed_ms INTEGER
) STRICT;
INSERT INTO subjects (id, name, created_ms) VALUES (0, 'everybody', 0);

CREATE TABLE memberships (
    user     INTEGER NOT NULL,
    in_group INTEGER NOT NULL,
    PRIMARY KEY (user, in_group)
) STRICT, WITHOUT ROWID;

CREATE TABLE tokens (
    id          INTEGER PRIMARY KEY,
    hash        TEXT NOT NULL UNIQUE, -- SHA-256 of the token
    user        INTEGER,              -- NULL: a read-only token without a user
    read_only   INTEGER NOT NULL,
    description TEXT,
    created_by  TEXT NOT NULL,
    created_ms  INTEGER NOT NULL,
    expires_ms  INTEGER,
    revoked_ms  INTEGER
) STRICT;

-- Grants outlive their object, because they also hide its entries in the logs.
CREATE TABLE grants (
    subject INTEGER NOT NULL,
    scope   INTEGER NOT NULL CHECK (scope IN (1, 2)), -- 1 experiment, 2 model
    object  INTEGER NOT NULL,                         -- its id; -1: all
    run     INTEGER NOT NULL,                         -- 1: the right RUN, without a level
    level   INTEGER NOT NULL CHECK (level BETWEEN 0 AND 3), -- NO_PERMISSIONS to MANAGE
    PRIMARY KEY (scope, object, subject, run)
) STRICT, WITHOUT ROWID;

-- So a new object must not get the id of a deleted one.
CREATE TRIGGER models_deleted AFTER DELETE ON models BEGIN
    INSERT OR REPLACE INTO meta SELECT 'last_model', max(old.id, coalesce(
        (SELECT CAST(value AS INTEGER) FROM meta WHERE key = 'last_model'), 0));
END;
CREATE TRIGGER experiments_deleted AFTER DELETE ON experiments BEGIN
    INSERT OR REPLACE INTO meta SELECT 'last_experiment', max(old.id, coalesce(
        (SELECT CAST(value AS INTEGER) FROM meta WHERE key = 'last_experiment'), 0));
END;
-- An import keeps the ids of its source, which may be those of purged experiments.
CREATE TRIGGER experiments_inserted AFTER INSERT ON experiments BEGIN
    DELETE FROM grants WHERE scope = 1 AND object = new.id;
END;

-- ---- owners ----

-- Who submitted the sweep or created the run, verified; NULL: the home's owner.
ALTER TABLE sweeps ADD COLUMN owner TEXT;
CREATE INDEX sweeps_owner ON sweeps (owner, state) WHERE owner IS NOT NULL;
ALTER TABLE runs ADD COLUMN owner TEXT; -- only of runs that clients created
-- Names change and are used again. NULL: an old entry of a name that no model has now.
ALTER TABLE registry_events ADD COLUMN model_id INTEGER;
UPDATE registry_events SET model_id = (SELECT m.id FROM models m
    WHERE m.name = registry_events.model AND m.created_ms <= registry_events.time_ms);

-- ---- protections and requests ----

-- A name covers the alias and the stage that are spelled so, in any case.
CREATE TABLE model_protections (
    model          INTEGER NOT NULL,
    name           TEXT NOT NULL COLLATE NOCASE,
    approvers      TEXT NOT NULL, -- JSON: ["alice", "@leads"]
    approvals      INTEGER NOT NULL,
    allow_unpinned INTEGER NOT NULL,
    PRIMARY KEY (model, name)
) STRICT, WITHOUT ROWID;
CREATE TABLE model_requests (
    id         INTEGER PRIMARY KEY,
    model      INTEGER NOT NULL,
    version    INTEGER NOT NULL,
    target     TEXT NOT NULL, -- a stage, or @ and an alias
    user       TEXT,
    comment    TEXT,
    created_ms INTEGER NOT NULL,
    state      TEXT NOT NULL DEFAULT 'open', -- approved, rejected, withdrawn, superseded
    closed_by  TEXT,
    approvals  TEXT NOT NULL DEFAULT '[]' -- JSON: [{"user_id", "timestamp", "comment"}]
) STRICT;
CREATE INDEX model_requests_version ON model_requests (model, version, target);
INSERT INTO model_requests (id, model, version, target, user, comment, created_ms)
SELECT id, model, version,
       CASE stage WHEN 1 THEN 'Staging' WHEN 2 THEN 'Production' WHEN 3 THEN 'Archived'
       ELSE 'None' END, user, comment, created_ms
FROM stage_requests;
DROP TABLE stage_requests;
-- The pinned files of a version are the rows of `artifacts` with run = -id.
CREATE TABLE model_pins (
    id      INTEGER PRIMARY KEY,
    model   INTEGER NOT NULL,
    version INTEGER NOT NULL,
    holder  TEXT NOT NULL UNIQUE, -- m- and 32 digits, which names the files in URLs
    path    TEXT NOT NULL,        -- of the model among them
    digest  TEXT NOT NULL,        -- SHA-256 of their paths and hashes
    UNIQUE (model, version)
) STRICT;
-- The newest `winnow models check` of a version.
CREATE TABLE model_checks (
    model   INTEGER NOT NULL,
    version INTEGER NOT NULL,
    report  TEXT NOT NULL, -- JSON, with the verified name of who ran it
    PRIMARY KEY (model, version)
) STRICT, WITHOUT ROWID;

-- ---- the audit log and webhooks (store/track/audit/) ----

-- The registry's log becomes the audit log. Entries about other objects have an empty
-- `model`. `user` is what the client claimed. Each change of the registry also gets a row
-- of `events` with kind 0, whose `number` is the entry and `number2` the model's id.
ALTER TABLE registry_events ADD COLUMN verified_user TEXT;
ALTER TABLE registry_events ADD COLUMN user_kind TEXT;     -- owner, user, key or trial
ALTER TABLE registry_events ADD COLUMN object TEXT;        -- such as sweep:digits
ALTER TABLE registry_events ADD COLUMN experiment INTEGER; -- whose readers see the entry
UPDATE registry_events SET object = 'model:' || model;

CREATE TABLE webhooks (
    id         INTEGER PRIMARY KEY,
    name       TEXT NOT NULL UNIQUE,
    url        TEXT NOT NULL,
    secret     TEXT NOT NULL,
    actions    TEXT NOT NULL,    -- JSON: patterns; []: all
    model      TEXT,             -- a pattern; NULL: all
    created_ms INTEGER NOT NULL,
    delivered  INTEGER NOT NULL, -- the log up to this entry
    error      TEXT              -- of the last attempt
) STRICT;
