-- SPDX-License-Identifier: Apache-2.0
-- Schema 8: sorting by parameters, nesting that follows the parent tags, and views of the
-- model registry and of datasets.

-- Statements are written for the plans that SQLite makes without statistics. Older versions
-- left statistics of some tables, with which joins scan whole tables into Bloom filters.
DROP TABLE IF EXISTS sqlite_stat1;

-- ---- parameters ----

-- The value as a number; NULL: it is none. It is stored, because an index on a CAST would
-- depend on how each version of SQLite rounds. text_number is in store/stmt.c.
ALTER TABLE params ADD COLUMN as_number REAL;
UPDATE params SET as_number = text_number(value) WHERE text_number(value) IS NOT NULL;

-- One index serves comparisons, sorting and grouping.
DROP INDEX params_value;
CREATE INDEX params_order ON params (key, as_number, value);

-- ---- nesting (store/track/nesting.c) ----

-- Older versions kept the parent when the tag was deleted or named an unknown run.
UPDATE runs SET parent = NULL WHERE kind = 0 AND parent IS NOT NULL AND NOT EXISTS (
    SELECT 1 FROM tags t, runs p
    WHERE t.run = runs.id AND t.key = (SELECT id FROM names WHERE name = 'mlflow.parentRunId')
    AND p.id = runs.parent AND t.value = lower(hex(p.uuid)));

-- They also ignored a parent that was stored after its child.
UPDATE runs SET parent = link.parent
FROM (SELECT t.run, p.id AS parent FROM names n CROSS JOIN runs p
      CROSS JOIN tags t INDEXED BY tags_value ON t.key = n.id AND t.value = lower(hex(p.uuid))
      WHERE n.name = 'mlflow.parentRunId') link
WHERE runs.id = link.run AND runs.kind = 0 AND runs.parent IS NULL;

-- The oldest run of each cycle becomes its root.
WITH RECURSIVE up (run, ancestor) AS (
    SELECT id, parent FROM runs WHERE kind = 0 AND parent >= id
    UNION SELECT up.run, r.parent FROM up JOIN runs r ON r.id = up.ancestor
    WHERE r.parent >= up.run)
UPDATE runs SET parent = NULL WHERE id IN (SELECT run FROM up WHERE ancestor = run);

-- ---- views ----

CREATE VIEW v_models AS
SELECT m.name, m.description,
       (SELECT count(*) FROM model_versions v WHERE v.model = m.id) AS versions,
       (SELECT max(v.version) FROM model_versions v WHERE v.model = m.id) AS latest_version,
       m.created_ms, m.updated_ms
FROM models m;

CREATE VIEW v_model_versions AS
SELECT m.name, v.version,
       CASE v.stage WHEN 1 THEN 'Staging' WHEN 2 THEN 'Production' WHEN 3 THEN 'Archived'
       ELSE 'None' END AS stage,
       (SELECT group_concat(alias, ',') FROM (SELECT a.alias FROM model_aliases a
        WHERE a.model = v.model AND a.version = v.version ORDER BY a.alias)) AS aliases,
       v.description, v.source, nullif(v.run_id, '') AS run_id, v.run_link, v.user,
       v.created_ms, v.updated_ms
FROM model_versions v JOIN models m ON m.id = v.model;

CREATE VIEW v_model_aliases AS
SELECT m.name, a.alias, a.version FROM model_aliases a JOIN models m ON m.id = a.model;

CREATE VIEW v_model_tags AS
SELECT m.name, nullif(t.version, 0) AS version, t.key, t.value
FROM model_tags t JOIN models m ON m.id = t.model;

CREATE VIEW v_datasets AS
SELECT e.name AS experiment, d.name, d.digest, d.source_type, d.source, d.schema, d.profile,
       d.id AS dataset
FROM datasets d JOIN experiments e ON e.id = d.experiment;

CREATE VIEW v_run_datasets AS
SELECT lower(hex(r.uuid)) AS run_id, r.number AS trial, d.name, d.digest, i.context, i.tags,
       i.dataset, i.run
FROM inputs i JOIN runs r ON r.id = i.run JOIN datasets d ON d.id = i.dataset;
