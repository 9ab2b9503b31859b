# SPDX-License-Identifier: Apache-2.0
"""cli/fleet/deploy.sh alone: the name that a push deploys under.  A script takes the place of jaco apply."""
import os
import pathlib
import shutil
import subprocess

import pytest

FLEET = pathlib.Path(__file__).parents[3] / "cli" / "fleet"
EARLIER_HOOK = """#!/bin/sh -e
read -r _ commit _
mkdir -p tree
git --work-tree=tree read-tree --reset -u $commit
jaco apply
"""


class Repository:
    """It begins with the hook of an earlier version."""

    def __init__(self, root, name):
        self.root, self.path = root, root / name
        self.shell("git init -q --bare -b main %s; git init -q -b main work; mkdir bin" % name)
        for file, text in (
                (self.path / "hooks" / "pre-receive", EARLIER_HOOK),
                (root / "bin" / "jaco", '#!/bin/sh\n[ $1 = apply ] || exit 0\necho "jaco $*."\nexit $STATUS\n')):
            file.write_text(text)
            file.chmod(0o700)

    def shell(self, script, status=0):
        env = {"PATH": "%s/bin:%s" % (self.root, os.environ["PATH"]), "STATUS": str(status)}
        # The hook watches the parent of its session, and signals its process group.
        return subprocess.run(["sh", "-ec", script], cwd=self.root, env=env, start_new_session=True, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout

    def upgrade(self):
        for source, name in ("deploy.sh", "pre-receive"), ("mounts.sh", "mounts"):
            shutil.copy(FLEET / source, self.path / "hooks" / name)
            (self.path / "hooks" / name).chmod(0o700)

    def push(self, deployment, status=0, options=""):
        (self.root / "work" / "jaco.yaml").write_text("deployment: %s\n" % deployment)
        return self.shell("cd work; git add -A; git -c user.name=a -c user.email=a@a.test commit -qm a --allow-empty; "
                          "git push %s %s main" % (options, self.path), status)


@pytest.fixture(autouse=True)
def needs_root():
    if os.geteuid() != 0:
        pytest.skip("needs root: the hook would call sudo")


@pytest.mark.parametrize("name", ["shop-prod", "live"])
def test_a_repository_that_deployed_under_another_name_starts_no_second_copy(tmp_path, name):
    repository = Repository(tmp_path, name)
    repository.push("shop")
    repository.push(name, status=1)     # it stays in tree/
    repository.upgrade()
    assert "--name " + name in repository.push(name, status=1)
    for deployment in "shop", "other":
        said = repository.push(deployment)
        assert "run 'jaco server git shop'" in said and "rejected" in said and "jaco apply" not in said, said


def test_a_repository_that_deployed_under_its_own_name_keeps_it(tmp_path):
    repository = Repository(tmp_path, "shop-prod")
    repository.push("shop-prod")
    repository.upgrade()
    for _ in range(2):
        said = repository.push("shop")
        assert "--name shop-prod" in said and "rejected" not in said, said


def test_the_name_of_the_key_passes_sudo(tmp_path):
    repository = Repository(tmp_path, "shop")
    repository.upgrade()
    for name, text in (("id", "echo 1000"), ("sudo", 'shift; exec env -i PATH="$PATH" "$@"'),
                       ("jaco", 'echo "$1 by $JACO_LOGIN"')):
        (tmp_path / "bin" / name).write_text("#!/bin/sh\n%s\n" % text)
        (tmp_path / "bin" / name).chmod(0o700)
    assert "apply by ann" in repository.push("shop", options="--receive-pack='JACO_LOGIN=ann git-receive-pack'")


def test_a_new_repository_deploys_under_its_own_name(tmp_path):
    repository = Repository(tmp_path, "shop-staging")
    repository.upgrade()
    said = repository.push("shop")
    assert "--name shop-staging" in said and "rejected" not in said, said


def test_only_a_push_option_agrees_to_an_upgrade(tmp_path):
    repository = Repository(tmp_path, "shop")
    repository.upgrade()
    repository.shell("git -C shop config receive.advertisePushOptions true")
    assert "--yes" not in repository.push("shop")
    assert "--wait --yes --name shop" in repository.push("shop", options="-o upgrade")
    assert "--wait --yes --no-adopt --name shop" in repository.push("shop", options="-o no-adopt -o yes")
    assert "The only push options are" in repository.push("shop", options="-o force")
