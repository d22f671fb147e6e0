# SPDX-License-Identifier: Apache-2.0
"""Root has left files in a user's directories: the error names a repair, which works as typed."""

import json
import os
import re
import subprocess
import sys

from lab import equal, grid, main
from other_user import ADA, EVE, User

RUN = ("run", "s.yaml", "--new", "-q", "--http", "none")


def user_with_odd_home(lab, uid):
    user = User(lab, uid)
    user.env["WINNOW_HOME"] = user.path("it's home")
    return user


def run_as_root(lab, user, **env):
    lab.winnow("run", user.path("s.yaml"), *RUN[2:],
               env={"WINNOW_HOME": user.env["WINNOW_HOME"], **env})


def repair(message):
    found = re.search(r"' belongs to root; .* sudo (chown -R [^\"\n]*)", message)
    assert found, message
    subprocess.run(found.group(1), shell=True, check=True)


def doctor(user, status):
    checks = json.loads(user.run("doctor", "-o", "json", status=status)[0])
    return next(check for check in checks if check["check"] == "home")


def after_a_run_as_root(lab):
    ada = user_with_odd_home(lab, ADA)
    ada.run(*RUN)
    run_as_root(lab, ada)
    check = doctor(ada, 1)
    equal(check["status"], "fail")
    assert "sudo chown -R" in check["detail"], check
    assert check["detail"] in ada.run("doctor", status=1)[0]
    repair(ada.run(*RUN, status=1)[1])
    ada.run(*RUN)
    equal(doctor(ada, 0)["status"], "ok")


def reading_the_files_of_root(lab):
    ada = User(lab, ADA)
    ada.run(*RUN)
    ada.write("s.yaml", grid("s", 1, 1, "echo >$WINNOW_ARTIFACTS/model; echo value=1"))
    run_as_root(lab, ada)
    for words in ("artifacts", "last/0", "--to", "-"), ("backup", ada.path("copy")):
        assert "sudo chown -R" in ada.run(*words, status=1)[1], words


def root_created_the_home_and_the_cache(lab):
    eve = user_with_odd_home(lab, EVE)
    run_as_root(lab, eve, XDG_CACHE_HOME=eve.path("cache"))
    assert "sudo chown -R" in eve.run(*RUN, status=1)[1]
    repair(eve.run("ls", status=1)[1])
    repair(eve.run(*RUN)[1])  # a warning about the cache
    assert "belongs" not in eve.run(*RUN)[1]


def no_trial_starts_that_could_lose_its_files(lab):
    ada = User(lab, ADA)
    ada.run(*RUN)
    ada.write("s.yaml", grid("s", 1, 1, "echo >>started; echo value=1"))
    for name in "artifacts", "artifacts/ab", "logs":
        os.makedirs(ada.path(f"home/{name}"), 0o755, exist_ok=True)
        os.chown(ada.path(f"home/{name}"), 0, 0)
        assert f"'home/{name}'" in ada.run("coordinator", "--listen", "tcp://127.0.0.1:*", "--http",
                                           "none", status=1)[1]
        repair(ada.run(*RUN, status=1)[1])
    assert not os.path.exists(ada.path("started"))


def the_work_directory_of_an_agent(lab):
    ada = User(lab, ADA)
    coordinator, endpoint = lab.coordinator()
    agent = ("agent", "--connect", endpoint, "--work-dir", ada.path("work"), "--idle-exit", "1ms")
    lab.winnow(*agent)
    repair(ada.run(*agent, status=1)[1])
    ada.run(*agent)
    equal(coordinator.end(), 0)


def files_that_are_in_nobodys_way(lab):
    """The home is the top of a volume, and shared with Eve."""
    ada, eve = User(lab, ADA), User(lab, EVE)
    ada.run(*RUN)
    os.mkdir(ada.path("home/lost+found"), 0o700)
    subprocess.run(["chmod", "-R", "a+rwX", ada.path("home")], check=True)
    os.chmod(ada.path("home/lost+found"), 0o700)
    os.makedirs(ada.path("home/logs/of-eve"), 0o700)
    os.chown(ada.path("home/logs"), EVE, EVE)
    os.chmod(ada.path("home/logs"), 0o777)
    os.chown(ada.path("home/logs/of-eve"), EVE, EVE)
    assert "belongs" not in ada.run(*RUN)[1]
    equal(doctor(ada, 0)["status"], "ok")
    eve.run("rm", "last", "--home", ada.path("home"))


if os.geteuid() != 0:
    print("skipped: only root can play other users")
    sys.exit(0)
main(after_a_run_as_root, root_created_the_home_and_the_cache,
     no_trial_starts_that_could_lose_its_files, the_work_directory_of_an_agent,
     files_that_are_in_nobodys_way, reading_the_files_of_root)
