# SPDX-License-Identifier: Apache-2.0
"""Profiles are read as the AWS tools read them, and credentials that expire are renewed.
Where a recent botocore is installed, the expected values are checked against it too."""

import datetime
import json
import os
import shutil
import unittest.mock

from lab import Lab, equal, main, wait_for
from s3_server import SECRET, Server

try:
    import botocore.exceptions
    import botocore.session
    from botocore.configprovider import ConfiguredEndpointProvider
except ImportError:
    ConfiguredEndpointProvider = None

SWEEP = """sweep: 1
name: s
command: [sh, -c, "echo $$ >$WINNOW_ARTIFACTS/m; echo v=1"]
objective: {metric: v}
space: {x: {int: [1, 1]}}
search: {sampler: grid}
project: {package: false}
"""


def keys(name, indent=""):
    return f"{indent}aws_access_key_id = {name}\n{indent}aws_secret_access_key = {SECRET}\n"


# In these, URL is the server's address, WRONG one that refuses everything, and DIR the home
# directory.
HERE = "endpoint_url = URL\n"
DEFAULT = "[default]\n" + HERE
PROCESS = "credential_process = cat 'DIR/my keys.json'\n"
LAB = {"AWS_PROFILE": "lab"}
IN_ENV = {"AWS_ACCESS_KEY_ID": "A", "AWS_SECRET_ACCESS_KEY": SECRET}

# (config, credentials, variables, the key, token and region that requests are signed with)
SIGNED = [
    (DEFAULT + keys("A"), "", {}, "A"),
    (DEFAULT + keys("B"), "[default]\n" + keys("A"), {}, "A"),
    (DEFAULT, "[default]\n" + keys("B") + "aws_session_token = t\n", IN_ENV, "A"),
    ("[profile lab]\n" + HERE + keys("B"), "", {**LAB, **IN_ENV}, "A"),
    ("[profile lab]\n" + HERE, "[default]\n" + keys("B") + "[lab]\n" + keys("A"), LAB, "A"),
    ("[profile lab]\n" + HERE + keys("A"), "", {"AWS_DEFAULT_PROFILE": "lab"}, "A"),
    ('[profile "my lab"]\n' + HERE + keys("A"), "", {"AWS_PROFILE": "my lab"}, "A"),
    ("[profile  lab] # ours\n" + HERE + keys("A") + "[lab]\n" + keys("B"), "", LAB, "A"),
    ("[default]\n" + keys("B") + "[profile default]\n" + HERE + keys("A"), "", {}, "A"),
    ("[default]\n" + keys("A", "  ") + "  " + HERE, "", {}, "A"),
    (DEFAULT, f"; x\n[default]\nAWS_Access_Key_Id: A\n # y\nAWS_SECRET_ACCESS_KEY={SECRET}",
     {}, "A"),
    ((DEFAULT + "region = r1\n").replace("\n", "\r\n"),
     ("[default]\n" + keys("A") + "aws_session_token = t==\n").replace("\n", "\r\n"), {},
     "A t== r1"),
    (DEFAULT + "region = r1\n", "[default]\nregion = r2\n" + keys("A"), {}, "A - r2"),
    (DEFAULT + "region = r1\n", "", {**IN_ENV, "AWS_DEFAULT_REGION": "r2"}, "A - r2"),
    ("[DEFAULT]\nregion = r1\n" + DEFAULT + keys("A"), "", {}, "A - r1"),
    (DEFAULT + "s3 =\n  region = r2\n\n  endpoint_url = WRONG\nregion = r1\n", "",
     IN_ENV, "A - r1"),
    ("[default]\nendpoint_url = WRONG\nservices = ours\n[services ours]\n"
     "sts =\n  endpoint_url = WRONG\ns3 =\n  " + HERE, "", IN_ENV, "A"),
    ("[default]\nservices = ours\n[services ours]\ns3 =\n  endpoint_url = WRONG\n", "",
     {**IN_ENV, "AWS_ENDPOINT_URL": "URL"}, "A"),
    ("", "", {**IN_ENV, "AWS_ENDPOINT_URL": "WRONG", "AWS_ENDPOINT_URL_S3": "URL"}, "A"),
    (DEFAULT + PROCESS + keys("B"), "", {}, "P p"),
    (DEFAULT, "[default]\n" + PROCESS, {}, "P p"),
    (DEFAULT + PROCESS, "[default]\n" + keys("A"), {}, "A"),
    (DEFAULT + "role_arn = arn\n", "", IN_ENV, "A"),
    (DEFAULT, "[default]\n" + keys("A"), {"AWS_SECRET_ACCESS_KEY": "alone"}, "A"),
    ("", DEFAULT + keys("A"), {"AWS_CONFIG_FILE": "~/.aws/credentials",
                               "AWS_SHARED_CREDENTIALS_FILE": "~/none"}, "A"),
]
# botocore fails on these too.
INVALID = [
    (DEFAULT, "", {**LAB, **IN_ENV}, "there is no profile 'lab'"),
    ("[lab]\n" + HERE + keys("A"), "", LAB, "[profile lab]"),
    (DEFAULT + keys("A"), "", {"AWS_ACCESS_KEY_ID": "B"}, "no AWS_SECRET_ACCESS_KEY"),
    (DEFAULT + keys("A"), "[default]\naws_access_key_id = B\n", {}, "no aws_secret_access_key"),
    (DEFAULT, "[default]\n" + keys("A") + keys("B"), {}, "line 4: the key appears twice"),
    (DEFAULT, "[default]\n" + SECRET, {}, "credentials', line 2: expected KEY = VALUE"),
    (DEFAULT + "services = ours\n", "", IN_ENV, "[services ours]"),
    (DEFAULT + "region = r1 # ours\n", "", IN_ENV, "'r1 # ours' is not a region"),
    (DEFAULT + "credential_process = sh -c 'echo log in >&2; exit 1'\n", "", {}, "log in"),
    (DEFAULT + f"credential_process = echo {SECRET}\n", "", {}, "expected JSON"),
]
# botocore would contact other services for these, so it is not asked.
UNSUPPORTED = [
    (DEFAULT + "role_arn = arn\nsource_profile = default\n", "[default]\n" + keys("A"), {},
     "role assumption (role_arn)"),
    (DEFAULT + "sso_session = s\nsso_account_id = 1\n", "[default]\n" + keys("A"), {}, "SSO ("),
    (DEFAULT + keys("A"), "", {"AWS_WEB_IDENTITY_TOKEN_FILE": "t"}, "web identity"),
    (DEFAULT + "login_session = s\n", "", {}, "aws login"),
    (DEFAULT, "", {"AWS_CONTAINER_CREDENTIALS_FULL_URI": "WRONG"}, "a container's role"),
]
# Sources that the AWS CLI resolves: (config, variables, the arguments that it needs)
ADVISED = [
    ("", {"AWS_WEB_IDENTITY_TOKEN_FILE": "t"}, ""),
    ("", {"AWS_CONTAINER_CREDENTIALS_FULL_URI": "WRONG"}, ""),
    ("[default]\nweb_identity_token_file = t\n", {}, " --profile default"),
    ("[default]\nrole_arn = arn\n", {"AWS_WEB_IDENTITY_TOKEN_FILE": "t"}, " --profile default"),
]
# Like the real one, it must not be led back to the profile that runs it.
AWS_CLI = """#!/bin/sh
case "$*" in *--profile*) ;; *) test -z "$AWS_PROFILE" || exit ;; esac
test "$*" = "configure export-credentials$ARGUMENTS" && cat "$HOME/my keys.json"
"""


def serve(lab):
    server = Server()
    server.keys = {name: SECRET for name in "ABPQ"}
    lab.env = {k: v for k, v in lab.env.items() if not k.startswith("AWS_")}
    # Should a request go to Amazon by mistake, it ends here.
    lab.env.update(HOME=lab.folder, https_proxy=server.env()["AWS_ENDPOINT_URL"])
    os.makedirs(lab.path(".aws"))
    write_process_output(lab, "P")
    return server


def write_process_output(lab, key, **more):
    lab.write("new.json", json.dumps({"Version": 1, "AccessKeyId": key, "SecretAccessKey": SECRET,
                                      "SessionToken": key.lower(), **more}))
    os.rename(lab.path("new.json"), lab.path("my keys.json"))


def configure(lab, server, config, credentials, variables, encoding="utf-8"):
    """Writes the files and returns the variables."""
    url = server.env()["AWS_ENDPOINT_URL"]

    def fill(text):
        return text.replace("URL", url).replace("WRONG", url + "/no").replace("DIR", lab.folder)
    for name, text in ("config", config), ("credentials", credentials):
        with open(lab.path(".aws", name), "wb") as file:
            file.write(fill(text).encode(encoding))
    return {name: fill(value) for name, value in variables.items()}


def botocore_resolves(lab, variables):
    """(key, token, region) and the endpoint; sends no request."""
    env = {"HOME": lab.folder, "PATH": os.environ["PATH"], "AWS_EC2_METADATA_DISABLED": "true"}
    with unittest.mock.patch.dict(os.environ, {**env, **variables}, clear=True):
        session = botocore.session.Session()
        region = session.get_config_variable("region") or "us-east-1"
        botocore.utils.validate_region_name(region)
        endpoint = ConfiguredEndpointProvider(session.full_config, session.get_scoped_config(),
                                              "s3").provide()
        found = session.get_credentials()
        return (found.access_key, found.token, region), endpoint


def signed_as(lab, server, variables, expected):
    key, token, region = (expected.split() + ["-", "us-east-1"][len(expected.split()) - 1:])
    expected = (key, None if token == "-" else token, region)
    server.region = region
    server.signed.clear()
    shutil.rmtree(os.path.join(lab.home, "bucket"), ignore_errors=True)
    lab.winnow("offload", "s3://lab/x", env=variables)
    equal(set(server.signed), {expected})
    return expected


def empty_home(lab):
    lab.winnow("run", lab.write("s.yaml", SWEEP.replace("echo $$ >", ": ")))


def precedence(lab):
    server = serve(lab)
    empty_home(lab)
    for config, credentials, variables, expected in SIGNED:
        variables = configure(lab, server, config, credentials, variables)
        expected = signed_as(lab, server, variables, expected)
        if ConfiguredEndpointProvider:
            equal(botocore_resolves(lab, variables), (expected, server.env()["AWS_ENDPOINT_URL"]))
    for encoding in "utf-8-sig", "utf-16":
        configure(lab, server, DEFAULT, "[default]\n" + keys("A"), {}, encoding)
        signed_as(lab, server, {}, "A")


def errors(lab):
    server = serve(lab)
    empty_home(lab)
    for case in INVALID + UNSUPPORTED:
        variables = configure(lab, server, *case[:3])
        result = lab.winnow("offload", "s3://lab/x", env=variables, status=None)
        assert result.status != 0 and case[3] in result.err and SECRET not in result.err, result
        equal(server.signed, [])
        if ConfiguredEndpointProvider and case in INVALID:
            try:
                resolved = botocore_resolves(lab, variables)
            except (botocore.exceptions.BotoCoreError, ValueError):
                continue
            raise AssertionError(f"botocore finds {resolved} in {case}")


def advice(lab: Lab) -> None:
    """The credential_process of an error message works as it is printed."""
    server = serve(lab)
    empty_home(lab)
    os.chmod(lab.write("bin/aws", AWS_CLI), 0o755)
    lab.env["PATH"] = lab.path("bin") + ":" + lab.env["PATH"]
    for config, variables, arguments in ADVISED:
        variables = configure(lab, server, config, "", {**variables, "AWS_ENDPOINT_URL": "URL"})
        shutil.rmtree(os.path.join(lab.home, "bucket"), ignore_errors=True)
        error = lab.winnow("offload", "s3://lab/x", env=variables, status=None).err
        line = error[error.index("credential_process = "):].splitlines()[0]
        configure(lab, server, f"{config}[profile lab]\n{line}\n", "", {})
        signed_as(lab, server, {**variables, **LAB, "ARGUMENTS": arguments}, "P p")


def renewal(lab):
    """A coordinator outlives its credentials."""
    server = serve(lab)
    configure(lab, server, DEFAULT + "credential_process = sh -c 'echo >>DIR/runs; "
                                     "cat DIR/my*.json'\n", "", {})
    coordinator, endpoint = lab.coordinator("tcp://127.0.0.1:*", "--artifacts", "s3://lab/x")
    equal(len(lab.read("runs")), 1, "runs of the process for two requests")
    lab.agent(endpoint, "a")
    lab.winnow("submit", lab.write("s.yaml", SWEEP), "--follow")
    wait_for("the upload", lambda: lab.json("artifacts", "s/0")[0].get("place") == "bucket")

    def read_with():
        lab.winnow("artifacts", "s/0", "--to", "-")
        return server.signed[-1][0]
    equal(read_with(), "P")
    # The server ends the session early.
    soon = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=5)
    write_process_output(lab, "Q", Expiration=soon.isoformat())
    server.keys["P"] = None
    equal(read_with(), "Q")
    # They are renewed before the server refuses them.
    write_process_output(lab, "A")
    wait_for("the renewal", lambda: read_with() == "A")
    configure(lab, server, DEFAULT, "[default]\n" + keys("B"), {})
    equal(read_with(), "B")
    assert "bucket_away" not in coordinator.err(), coordinator.err()


main(precedence, errors, advice, renewal)
