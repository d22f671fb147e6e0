# SPDX-License-Identifier: Apache-2.0
"""Who may do what, for test_matrix.py. This follows docs/guides/teams.md and MLflow's
permission levels; do not derive it from the declarations in the program.

Each endpoint, verb and route needs a case, or a list of them. In its arguments, "{run}" and
the like stand for the objects of World.names, and "{n}" for a number that is new each time.
`before` prepares the state in which the request succeeds, and may set "{it}"."""

import collections
import hashlib

from lab import wait_for

from team_clients import MISSING, OK

# The roles. Levels apply to the experiment and the model that the cases use.
ADMINS = {"owner", "admin"}
OPERATORS = ADMINS | {"key"}  # a hand-made key, or the HTTP token
MANAGERS = OPERATORS | {"manager", "manager-without-run"}
# The author owns the sweeps. The trial belongs to another sweep, of the manager.
EDITORS = MANAGERS | {"author", "runner", "editor", "trial"}
READ_ONLY = {"managers-read-only-token", "read-only-token"}
READERS = EDITORS | READ_ONLY | {"viewer"}
MEMBERS = READERS | {"outsider"}  # who has NO_PERMISSIONS
HAVE_RUN = OPERATORS | {"manager", "author", "runner", "outsider"}
USERS = MEMBERS - {"key", "trial", "read-only-token"}
UNKNOWN = {"stranger", "removed"}

# on_object: to the outsider, the object must look like one that does not exist, for which
# the response is `absent`.
Need = collections.namedtuple("Need", "roles on_object absent", defaults=[MISSING])
NOTHING = Need(MEMBERS | UNKNOWN | {"agent"}, False)
LOGIN = Need(MEMBERS | {"agent"}, False)
LIST = Need(MEMBERS, False)
CREATE = Need(MEMBERS - READ_ONLY, False)
OPERATE = Need(OPERATORS, False)
ADMIN = Need(ADMINS, False)
READ = Need(READERS, True)
READ_OR_EMPTY = Need(READERS, True, OK)
EDIT = Need(EDITORS, True)
APPROVE = Need(EDITORS - {"trial"}, True)
MANAGE = Need(MANAGERS, True)
STEER = Need(MANAGERS | {"author"}, True)
RUN = Need(HAVE_RUN & EDITORS, True)
STEER_AND_RUN = Need(STEER.roles & HAVE_RUN, True)
# The names of experiments are unique, so the outsider learns that one is taken.
SUBMIT = Need(RUN.roles, False)
VIEWERS_TOKEN = Need(ADMINS | {"viewer"}, None)  # None: others see no such token

Case = collections.namedtuple("Case", "need args before")


def case(need, before=None, **args):
    return Case(need, args, before)


def first(endpoint, /, **request):
    """A `before` that sends this request, which fails if the state is already right."""
    return lambda world: world.owner.try_track(endpoint, **world.fill(request))


# The variable is not set, so nothing is ever posted.
IDLE_WEBHOOK = {"name": "idle", "url": "$NO_SUCH_URL", "model": "no-such-model"}


def stuck_webhook(world):
    """A `before` that leaves a delivery pending, with its error stored."""
    world.owner.try_track("WEBHOOK_CREATE", name="stuck", url="$NO_SUCH_URL", model="stuck-*")
    world.owner.track("MODEL_CREATE", name=f"stuck-{world.new_name()}")
    wait_for("the delivery to fail", lambda: "error" in world.owner.track(
        "WEBHOOK_LIST", name="stuck")["webhooks"][0])


def nothing_to_run(world):
    """A `before` after which neither a pool nor the drained agent would start anything."""
    world.owner.send("drain", {"agent": world.names["agent"]})
    for sweep in world.owner.ask("ls"):
        if sweep["state"] in ("running", "paused") and sweep["name"] != "waits":
            world.owner.ask("stop", sweep=sweep["id"])


def first_verb(verb, /, **args):
    return lambda world: world.owner.send(verb, world.fill(args))


def new(method, *args):
    """A `before` that makes "{it}" with a method of World."""
    return lambda world: world.names.update(it=getattr(world, method)(*args))


def sweep_file(name, trials=1, more=""):
    return f"""sweep: 1
name: {name}
experiment: vision
command: echo value={{x}}
project:
  package: false
objective:
  metric: value
space:
  x:
    float: [0, 1]
budget:
  trials: {trials}
{more}"""


E = {"experiment_id": "{experiment}"}
R = {"run_id": "{run}"}
L = {"model_id": "{logged}"}
M = {"name": "{model}"}
V = {"name": "{model}", "version": "1"}
S = {"sweep": "{sweep}"}  # it has finished
OPEN = {"sweep": "{open}"}
TAG = {"key": "k", "value": "{n}"}
PAIRS = [{"key": "k{n}", "value": "v"}]
METRIC = {"key": "m{n}", "value": 1, "timestamp": 1}
STAGING = {**V, "stage": "Staging"}
PROTECTED = {"targets": ["champion"], "approvers": ["@managers"]}
IMPORTED = {"run_id": "{run}", **E}
EMPTY = {"hash": hashlib.sha256(b"").hexdigest(), "size": 0}

ENDPOINTS = {
    "EXPERIMENT_CREATE": case(CREATE, name="new-{n}"),
    "EXPERIMENT_GET": case(READ, **E),
    "EXPERIMENT_GET_BY_NAME": case(READ, experiment_name="{experiment_name}"),
    "EXPERIMENT_SEARCH": case(LIST, max_results=3, filter="name = 'vision'"),
    "EXPERIMENT_UPDATE": case(EDIT, experiment_id="{spare}", new_name="renamed-{n}"),
    "EXPERIMENT_DELETE": case(MANAGE, first("EXPERIMENT_RESTORE", experiment_id="{spare}"),
                              experiment_id="{spare}"),
    "EXPERIMENT_RESTORE": case(MANAGE, first("EXPERIMENT_DELETE", experiment_id="{spare}"),
                               experiment_id="{spare}"),
    "EXPERIMENT_SET_TAG": case(EDIT, **E, **TAG),
    "EXPERIMENT_DELETE_TAG": case(EDIT, first("EXPERIMENT_SET_TAG", **E, **TAG), **E, key="k"),
    "EXPERIMENT_SEARCH_DATASETS": case(LIST, experiment_ids=["0"]),

    "RUN_CREATE": case(EDIT, **E, tags=[{"key": "mlflow.parentRunId", "value": "{parent}"}]),
    "RUN_GET": case(READ, **R),
    "RUN_UPDATE": case(EDIT, **R, run_name="run-{n}"),
    "RUN_DELETE": case(MANAGE, first("RUN_RESTORE", run_id="{parent}"), run_id="{parent}"),
    "RUN_RESTORE": case(MANAGE, first("RUN_DELETE", run_id="{parent}"), run_id="{parent}"),
    "RUN_LOG_METRIC": case(EDIT, **R, **METRIC),
    "RUN_LOG_PARAMETER": case(EDIT, **R, key="p{n}", value="v"),
    "RUN_SET_TAG": case(EDIT, **R, **TAG),
    "RUN_DELETE_TAG": case(EDIT, first("RUN_SET_TAG", **R, **TAG), **R, key="k"),
    "RUN_LOG_BATCH": case(EDIT, **R, metrics=[METRIC], tags=[TAG]),
    "RUN_LOG_INPUTS": case(EDIT, **R, datasets=[{"dataset": {
        "name": "d{n}", "digest": "1", "source_type": "local", "source": "s"}}]),
    "RUN_LOG_MODEL": case(EDIT, **R, model_json='{"artifact_path": "m{n}", "run_id": "r", '
                          '"utc_time_created": "t", "flavors": {}}'),
    "RUN_OUTPUTS": case(EDIT, **R, models=[{"model_id": "m-{n}", "step": 0}]),
    "RUN_SEARCH": case(LIST, experiment_ids=["{experiment}"], max_results=1),

    "LOGGED_MODEL_SEARCH": case(LIST, experiment_ids=["{experiment}"], max_results=1),
    "LOGGED_MODEL_CREATE": case(EDIT, **E),
    "LOGGED_MODEL_GET": case(READ, **L),
    "LOGGED_MODEL_FINALIZE": case(EDIT, new("logged_model"), model_id="{it}",
                                  status="LOGGED_MODEL_READY"),
    "LOGGED_MODEL_DELETE": case(MANAGE, new("logged_model"), model_id="{it}"),
    "LOGGED_MODEL_SET_TAGS": case(EDIT, **L, tags=[TAG]),
    "LOGGED_MODEL_DELETE_TAG": case(MANAGE, first("LOGGED_MODEL_SET_TAGS", **L, tags=[TAG]),
                                    **L, tag_key="k"),
    "LOGGED_MODEL_LOG_PARAMS": case(EDIT, **L, params=PAIRS),
    "LOGGED_MODEL_MEASURE": case(EDIT, **R, metrics=[{**METRIC, **L}]),
    "LOGGED_MODEL_FILES": case(READ, **L),

    "METRIC_HISTORY": case(READ_OR_EMPTY, **R, metric_key="loss"),
    "METRIC_HISTORY_BULK": case(LIST, run_id=["{public_run}"], metric_key="loss"),
    "METRIC_HISTORY_INTERVAL": case(LIST, run_ids=["{public_run}"], metric_key="loss"),
    "ARTIFACT_LIST": case(READ, **R),
    "ARTIFACT_FIND": case(READ, **R, path="model/weights"),
    "VERSION_FILE": case(READ, **V, path="weights"),
    "ARTIFACT_KEEP": case(EDIT, **R, path="f{n}", **EMPTY),
    "ARTIFACT_DROP": case(MANAGE, first("ARTIFACT_KEEP", **R, path="f", **EMPTY), **R, path="f"),

    "MODEL_CREATE": case(CREATE, name="new-{n}"),
    "MODEL_GET": case(READ, **M),
    "MODEL_SEARCH": case(LIST, max_results=1),
    "MODEL_UPDATE": case(EDIT, **M, description="{n}"),
    "MODEL_RENAME": case(EDIT, new("model"), name="{it}", new_name="renamed-{n}"),
    "MODEL_DELETE": case(MANAGE, new("model"), name="{it}"),
    "MODEL_LATEST": case(READ, **M),
    "MODEL_SET_TAG": case(EDIT, **M, **TAG),
    "MODEL_DELETE_TAG": case(EDIT, first("MODEL_SET_TAG", **M, **TAG), **M, key="k"),
    "ALIAS_SET": case(EDIT, first("ALIAS_DELETE", **M, alias="a"), **V, alias="a"),
    "ALIAS_GET": case(READ, first("ALIAS_SET", **V, alias="a"), **M, alias="a"),
    "ALIAS_DELETE": case(MANAGE, first("ALIAS_SET", **V, alias="a"), **M, alias="a"),
    "VERSION_CREATE": case(EDIT, **M, source="s3://bucket/model"),
    "VERSION_BEST": case(Need(EDITORS, False), new("model"), **R, name="{it}", path="model",
                         sweep="s", trial="s/0"),
    "VERSION_GET": case(READ, **V),
    "VERSION_UPDATE": case(EDIT, **V, description="{n}"),
    "VERSION_DELETE": case(MANAGE, new("version"), **M, version="{it}"),
    "VERSION_SEARCH": case(LIST, max_results=1),
    "VERSION_DOWNLOAD": case(READ, **V),
    "VERSION_STAGE": case(EDIT, first("VERSION_STAGE", **V, stage="None"), **STAGING),
    "VERSION_SET_TAG": case(EDIT, **V, **TAG),
    "VERSION_DELETE_TAG": case(MANAGE, first("VERSION_SET_TAG", **V, **TAG), **V, key="k"),
    "REQUEST_CREATE": case(EDIT, new("version"), **M, version="{it}", stage="Staging"),
    "REQUEST_LIST": case(READ, **V),
    "REQUEST_APPROVE": case(APPROVE, new("request"), **M, version="{it}", stage="Staging"),
    "REQUEST_REJECT": case(APPROVE, new("request"), **M, version="{it}", stage="Staging"),
    "REQUEST_WITHDRAW": case(Need(OPERATORS | {"editor"}, True), new("request", "editor"), **M,
                             version="{it}", stage="Staging"),
    "REQUEST_SEARCH": case(LIST),
    "PROTECTION_SET": case(MANAGE, new("model"), name="{it}", **PROTECTED),
    "PROTECTION_DELETE": case(MANAGE, new("protected_model"), name="{it}", targets=["champion"]),
    "VERSION_CHECK": case(EDIT, **V, **R, result="passed {n}", data="d", files="f"),
    "REGISTRY_EVENTS": case(LIST, max_results=1),

    "AUDIT_LIST": case(LIST, max_results=1),
    "AUDIT_APPEND": case(Need(set(), False), action="sweeps/stop", user="viewer"),
    "WEBHOOK_CREATE": case(ADMIN, first("WEBHOOK_DELETE", name="idle"), **IDLE_WEBHOOK),
    "WEBHOOK_DELETE": case(ADMIN, first("WEBHOOK_CREATE", **IDLE_WEBHOOK), name="idle"),
    "WEBHOOK_SKIP": case(ADMIN, stuck_webhook, name="stuck"),
    "WEBHOOK_LIST": case(ADMIN),
    "WEBHOOK_PROGRESS": case(Need(set(), False), id=0, delivered=0),

    "WHOAMI": case(LIST),
    "USER_CREATE": case(ADMIN, name="user-{n}"),
    "USER_UPDATE": case(ADMIN, new("user"), name="{it}", admin=True),
    "USER_DELETE": case(ADMIN, new("user"), name="{it}"),
    "USER_LIST": case(ADMIN),
    "GROUP_ADD": case(ADMIN, name="group-{n}", users=["requester"]),
    "GROUP_REMOVE_USERS": case(ADMIN, new("group"), name="{it}", users=["requester"]),
    "GROUP_DELETE": case(ADMIN, new("group"), name="{it}"),
    "GROUP_LIST": case(ADMIN),
    "TOKEN_CREATE": case(VIEWERS_TOKEN, user="viewer"),
    "TOKEN_EXPIRE": case(VIEWERS_TOKEN, new("token"), id="{it}", lifetime_ms=0),
    "TOKEN_REVOKE": case(VIEWERS_TOKEN, new("token"), id="{it}"),
    "TOKEN_LIST": case(Need(USERS, False)),
    "GRANT_SET": [
        case(MANAGE, new("group"), subject="@{it}", level="READ", object="model:{model}"),
        case(ADMIN, new("group"), subject="@{it}", level="RUN")],
    "GRANT_DELETE": case(MANAGE, first("GRANT_SET", subject="viewer", level="READ",
                                       object="experiment:vision"),
                         subject="viewer", object="experiment:{experiment_name}"),
    "GRANT_LIST": case(LIST),

    "IMPORT_EXPERIMENT": case(OPERATE, name="imported-{n}"),
    "IMPORT_RUN": case(OPERATE, **IMPORTED, tags=PAIRS),
    "IMPORT_POINTS": case(OPERATE, **R, key="m{n}", points="A" * 32),
    "IMPORT_RUN_END": case(OPERATE, **R, end_time="{n}"),
    "IMPORT_LOGGED_MODEL": case(OPERATE, **L, **E, name="m", tags=PAIRS),
    "IMPORT_MODEL": case(OPERATE, name="imported-{n}"),
    "IMPORT_PAST_VERSIONS": case(LIST, name="public"),
    "IMPORT_VERSION": case(OPERATE, name="public", version="{n}", source="s3://bucket/model"),
}

POOL = "{name: p, kind: {batch_system}, idle: {n}s}"
VERBS = {
    "ping": case(LOGIN),
    "version": case(LOGIN),
    "gc": case(OPERATE),
    "reclaim": case(OPERATE),
    "blob": case(Need(HAVE_RUN, False), **EMPTY),
    "artifact_put": case(CREATE, **EMPTY),
    "artifact_bytes": case(READ, hash="{hash}", offset=0),
    "submit": [
        case(SUBMIT, text=sweep_file("s{n}"), directory="/"),
        case(ADMIN, text=sweep_file("s{n}", more="notify: {command: 'true'}"), directory="/")],
    "study": case(STEER_AND_RUN, new("study"), sweep="{it}", client=1, open=[]),
    "pause": case(STEER, first_verb("resume", **OPEN), **OPEN),
    "resume": case(STEER_AND_RUN, first_verb("pause", **OPEN), **OPEN),
    "stop": case(STEER, new("sweep"), sweep="{it}"),
    "reproduce": case(RUN, **S, trial=0),
    "retry": case(STEER_AND_RUN, first_verb("stop", sweep="{failed}"), sweep="{failed}",
                  trials=[[0, 0]]),
    "exclude": case(STEER_AND_RUN, first_verb("exclude", **S, undo=True), **S, trials=[[0, 0]]),
    "confirm": case(STEER_AND_RUN, new("repeats"), sweep="{confirmed}", best=1, repeats="#{it}"),
    "enqueue": case(STEER, **OPEN, points=[{"x": 0.5}]),
    "import": case(STEER, **OPEN, points=[{"params": {"x": "#0.{n}"}, "value": 1}]),
    "edit": case(STEER_AND_RUN, **OPEN, text=sweep_file("open", "{n}")),
    "remove": [case(STEER, new("stopped_sweep"), run="{it}"),
               case(MANAGE, new("run"), run="{it}"),
               case(OPERATE, new("deleted_experiment"), experiment="#{it}")],
    "track": case(EDIT, endpoint="RUN_SET_TAG", request={**R, **TAG}),
    "track_many": case(CREATE, requests=[{"endpoint": "MODEL_CREATE",
                                          "request": {"name": "new-{n}"}}]),
    "bulk": [case(EDIT, action="tag", run_ids=["{run}"], **TAG),
             case(MANAGE, first("RUN_RESTORE", run_id="{parent}"), action="delete",
                  run_ids=["{parent}"])],
    **{verb: case(READ, **S) for verb in """explain revisions trials best logs outputs progress
       summary search_trials order columns importance failures findings curves
       timeline subject warnings allocation""".split()},
    **{verb: case(READ, ref="{sweep}") for verb in ("show", "resolve", "history", "cells")},
    **{verb: case(READ, run="{trial}") for verb in ("descendants", "lineage", "metrics", "log",
                                                    "artifacts", "setup")},
    "code_file": case(READ, run="{trial}", path="train.py"),
    "run_curves": case(READ, runs="{trial}", key="loss"),
    "chart_runs": case(READ, of="{sweep}"),
    "sizes": case(READ, runs="{sweep}"),
    "results": case(READ, sweep="{pareto}"),
    "rows": case(READ, **S, numbers="0"),
    "effects": case(READ, **S, parameter="x"),
    "plot": case(READ, **S, kind="history"),
    **{verb: case(LIST) for verb in """ls events agents pools gauges experiments keys names
       deleted waiting""".split()},
    "runs": case(LIST, limit=1),
    "tree": case(LIST, limit=1),
    "search": case(LIST, max_results=1),
    "groups": case(LIST, group_by="params.x", limit=1),
    "guest": case(OPERATE),
    "hold": case(Need({"owner"}, False), do="release"),
    "invite": case(Need(HAVE_RUN - {"key"}, False), address="127.0.0.1"),
    # Last, because these stop the sweeps that the other cases use.
    "pool": case(ADMIN, nothing_to_run, do="add", text=POOL),
    "drain": case(OPERATE, nothing_to_run, agent="{agent}", undo=True),
}

# The verbs above that change the store when they are allowed.
WRITING_VERBS = set("""submit pause resume stop reproduce retry exclude confirm enqueue import edit
                    remove pool track track_many bulk drain""".split())

FILES = "/api/2.0/mlflow-artifacts/artifacts"
PLACE = "{experiment}/{run}/artifacts"
# By their first argument in routes.c, or their path in file_links.c.
ROUTES = {
    "artifact_path_has_route": [
        case(READ, method="GET", path=f"{FILES}/{PLACE}/model/weights"),
        case(READ, method="GET", path=f"{FILES}?path={PLACE}"),
        case(EDIT, method="PUT", path=f"{FILES}/{PLACE}/f{{n}}"),
        case(EDIT, method="PUT",
             path=FILES + "/{experiment}/models/{logged}/artifacts/f{n}"),
        case(MANAGE, first("ARTIFACT_KEEP", **R, path="f", **EMPTY), method="DELETE",
             path=f"{FILES}/{PLACE}/f"),
        # Files outside all runs belong to the experiment Default.
        case(OPERATE, method="PUT", path=FILES + "/shared/f{n}")],
    "get-artifact": case(READ, method="GET",
                         path="/get-artifact?run_id={run}&path=model/weights"),
    "model-versions/get-artifact": case(
        READ, method="GET",
        path="/model-versions/get-artifact?name={model}&version=1&path=weights"),
    **{f"{top}/2.0/mlflow/logged-models/{{run_id}}/artifacts/files": case(
        READ, method="GET",
        path=f"/{top}/2.0/mlflow/logged-models/{{logged}}/artifacts/files?artifact_file_path=f")
       for top in ("api", "ajax-api")},
    "ajax-api/2.0/mlflow/upload-artifact": case(
        EDIT, method="POST",
        path="/ajax-api/2.0/mlflow/upload-artifact?run_uuid={run}&path=f{n}"),
    "page_has_route": case(NOTHING, method="GET", path="/"),
    'V1_PREFIX "events"': case(LIST, method="GET", path="/api/winnow/v1/events"),
    'V1_PREFIX "changes"': case(LIST, method="GET", path="/api/winnow/v1/changes"),
    '"/openapi.json"': case(LOGIN, method="GET", path="/openapi.json"),
    '"/metrics"': case(LIST, method="GET", path="/metrics"),
    '"/health"': case(NOTHING, method="GET", path="/health"),
    '"/version"': case(LOGIN, method="GET", path="/version"),
}
