-- SPDX-License-Identifier: Apache-2.0
-- Schema 10: SQL has the results that all other views show, and `trial` is the number of
-- the trial also for its repeats.

-- The results of trials and repeats that differ from their row in `latest`, such as the
-- values of the best epoch.
CREATE TABLE selected_values (
    run   INTEGER NOT NULL,
    key   INTEGER NOT NULL,
    value REAL,
    PRIMARY KEY (run, key)
) STRICT, WITHOUT ROWID;

CREATE VIEW v_run_results AS
SELECT lower(hex(r.uuid)) AS run_id, s.name AS sweep, t.number AS trial,
       iif(r.kind = 2, 1, r.number) AS repeat, n.name AS key,
       iif(x.run IS NULL, l.value, x.value) AS value, r.id AS run
FROM runs r JOIN latest l ON l.run = r.id JOIN names n ON n.id = l.key
LEFT JOIN selected_values x ON x.run = l.run AND x.key = l.key
LEFT JOIN runs t ON t.id = iif(r.kind = 3, r.parent, r.id)
LEFT JOIN sweeps s ON s.run = t.parent AND t.kind = 2
WHERE t.lifecycle = 0 AND iif(r.kind = 0, r.status = 3,
      r.kind > 1 AND r.state = 2 AND t.phase <> 4
      AND NOT EXISTS (SELECT 1 FROM repeats m WHERE m.run = r.id AND m.first IS NULL)
      AND NOT EXISTS (SELECT 1 FROM tags g WHERE g.run = r.id AND g.value = 'true'
          AND g.key = (SELECT id FROM names WHERE name = 'winnow.run.removed')));

-- `latest` of a repeated trial has the means of its runs, for MLflow's searches.
DROP VIEW v_latest;
CREATE VIEW v_latest AS
SELECT lower(hex(r.uuid)) AS run_id,
       iif(r.kind = 3, (SELECT number FROM runs WHERE id = r.parent), r.number) AS trial,
       n.name AS key, l.step, iif(p.run IS NULL, l.value, p.value) AS value,
       coalesce(p.is_nan, l.is_nan) AS is_nan, l.time_ms, l.min, l.max, l.count, l.attempt,
       l.run
FROM latest l JOIN runs r ON r.id = l.run JOIN names n ON n.id = l.key
LEFT JOIN repeats m ON m.run = l.run
LEFT JOIN metrics p ON (p.run, p.key, p.step, p.attempt, p.seq)
                       = (m.run, l.key, l.step, l.attempt, l.seq);

DROP VIEW v_attempts;
CREATE VIEW v_attempts AS
SELECT lower(hex(r.uuid)) AS run_id,
       iif(r.kind = 3, (SELECT number FROM runs WHERE id = r.parent), r.number) AS trial,
       t.attempt, a.name AS agent, a.host, en.name AS end, t.cause, t.assigned_ms,
       t.start_ms, t.end_ms, t.exit_status, t.signal, t.user_cpu_ms, t.system_cpu_ms,
       t.max_rss_bytes, t.points_thinned, t.names_refused, t.fenced, t.counts, t.pid,
       t.gpu_mask, t.resumed, t.run
FROM attempts t JOIN runs r ON r.id = t.run LEFT JOIN agents a ON a.id = t.agent
LEFT JOIN code_names en ON en.family = 'attempt_end' AND en.code = t.end;

DROP VIEW v_metrics;
CREATE VIEW v_metrics AS
SELECT lower(hex(r.uuid)) AS run_id,
       iif(r.kind = 3, (SELECT number FROM runs WHERE id = r.parent), r.number) AS trial,
       n.name AS key, m.step, m.value, m.is_nan, m.time_ms, m.attempt,
       m.attempt = r.attempts AS current, m.seq, m.run
FROM metrics m JOIN runs r ON r.id = m.run JOIN names n ON n.id = m.key;

DROP VIEW v_params;
CREATE VIEW v_params AS
SELECT lower(hex(r.uuid)) AS run_id,
       iif(r.kind = 3, (SELECT number FROM runs WHERE id = r.parent), r.number) AS trial,
       n.name AS key, x.value, x.run
FROM params x JOIN runs r ON r.id = x.run JOIN names n ON n.id = x.key;

DROP VIEW v_tags;
CREATE VIEW v_tags AS
SELECT lower(hex(r.uuid)) AS run_id,
       iif(r.kind = 3, (SELECT number FROM runs WHERE id = r.parent), r.number) AS trial,
       n.name AS key, x.value, x.run
FROM tags x JOIN runs r ON r.id = x.run JOIN names n ON n.id = x.key;

DROP VIEW v_results;
CREATE VIEW v_results AS
SELECT lower(hex(r.uuid)) AS run_id,
       iif(r.kind = 3, (SELECT number FROM runs WHERE id = r.parent), r.number) AS trial,
       n.name AS key, x.value, x.run
FROM results x JOIN runs r ON r.id = x.run JOIN names n ON n.id = x.key;

DROP VIEW v_artifacts;
CREATE VIEW v_artifacts AS
SELECT lower(hex(r.uuid)) AS run_id,
       iif(r.kind = 3, (SELECT number FROM runs WHERE id = r.parent), r.number) AS trial,
       a.path, a.size, lower(hex(a.hash)) AS hash, a.time_ms, a.attempt, a.run
FROM artifacts a JOIN runs r ON r.id = a.run;

DROP VIEW v_run_datasets;
CREATE VIEW v_run_datasets AS
SELECT lower(hex(r.uuid)) AS run_id,
       iif(r.kind = 3, (SELECT number FROM runs WHERE id = r.parent), r.number) AS trial,
       d.name, d.digest, i.context, i.tags, i.dataset, i.run
FROM inputs i JOIN runs r ON r.id = i.run JOIN datasets d ON d.id = i.dataset;

-- Events number a repeat as run_number does (core/repeat.h).
DROP VIEW v_events;
CREATE VIEW v_events AS
SELECT e.id, e.time_ms, k.name AS kind, s.name AS sweep,
       iif(e.trial >= 1 << 26, e.trial % (1 << 20), e.trial) AS trial,
       nullif(e.attempt, 0) AS attempt, a.name AS agent, e.state, e.reason, e.value,
       e.cause, nullif(e.run, 0) AS run
FROM events e
LEFT JOIN code_names k ON k.family = 'event' AND k.code = e.kind
LEFT JOIN sweeps s ON s.id = e.sweep
LEFT JOIN agents a ON a.id = e.agent;
