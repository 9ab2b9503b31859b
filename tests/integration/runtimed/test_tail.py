# SPDX-License-Identifier: Apache-2.0
"""jaco-files makes the relay log of a standby's tail, or says where commits may be missing."""
import os
import pathlib
import subprocess

import pytest

PROGRAM = os.path.abspath(os.environ.get("JACO_BUILD", "build") + "/daemons/runtimed/jaco-files")
CORPUS = pathlib.Path(__file__).parents[2] / "fuzz/corpus/binlog"
TRANSACTIONS = 7    # in each file of the corpus, which is closed


class Copy:
    """It ends within one transaction of file 5.  Its tail has files 5 and 6."""

    def __init__(self, path, log):
        self.path, self.log = path, log
        (path / "jaco-series").write_text("jaco_1_2 token build log\n")
        (path / "log.index").write_text("./log.000004\n./log.000005\n")
        self.tail(5).write_bytes(log)
        self.tail(6).write_bytes(log)
        (path / "log.000005").write_bytes(log[:self.find_first()])
        ends = [int(line.split()[2]) for line in self.make_relay().stdout.splitlines()]
        self.cut = self.find_first() + ends[3] - ends[0] + 30
        (path / "log.000005").write_bytes(log[:self.cut])

    def find_first(self):
        """The offset of the first transaction."""
        at = 4
        while self.log[at + 4] not in (34, 162):
            at += int.from_bytes(self.log[at + 9:at + 13], "little")
        return at

    def tail(self, number):
        return self.path / (".jaco-standby.%08d" % number)

    def make_relay(self):
        return subprocess.run([PROGRAM, "tail", "jaco_1_2", "relay"], cwd=self.path, capture_output=True, text=True)

    def count(self):
        done = self.make_relay()
        assert done.returncode == 0, done.stderr
        ends = [int(line.split()[2]) for line in done.stdout.splitlines()]
        assert ends[-1:] in ([], [(self.path / "relay").stat().st_size])
        return len(ends)

    def refusal(self):
        done = self.make_relay()
        assert done.returncode != 0
        return done.stderr


@pytest.fixture(params=["mariadb", "mysql"])
def copy(request, tmp_path):
    return Copy(tmp_path, (CORPUS / request.param).read_bytes())


def test_relay_log_has_the_whole_transactions_that_the_copy_lacks(copy):
    in_copy = 2 * TRANSACTIONS - copy.count()
    assert 0 < in_copy < TRANSACTIONS
    copy.tail(6).write_bytes(copy.log[:copy.cut])
    assert copy.count() == TRANSACTIONS
    copy.tail(6).unlink()
    copy.tail(5).write_bytes(copy.log[:copy.cut - 100])
    assert copy.count() == 0
    copy.tail(5).rename(copy.tail(4))
    assert copy.count() == 0


@pytest.mark.parametrize("harm, words", [
    (lambda copy: copy.tail(6).write_bytes(copy.log[:copy.cut] + b"?" + copy.log[copy.cut + 1:]),
     "file 6 of the binary log: the event at byte "),
    (lambda copy: copy.tail(5).write_bytes(copy.log[:-60]), "file 5 of the binary log: it is cut off after byte "),
    (lambda copy: copy.tail(6).rename(copy.tail(7)), "file 6 of the binary log: cannot read it"),
    (lambda copy: copy.tail(5).unlink(), ".jaco-standby.00000005: cannot read it"),
    (lambda copy: copy.tail(5).write_bytes(copy.log[:400] + b"?" + copy.log[401:]), "differs from that of the copy"),
    (lambda copy: (copy.tail(5).unlink(), copy.tail(6).unlink()), "the copy has no tail"),
    (lambda copy: (copy.path / "jaco-series").write_text("jaco_3_4 token build log\n"), "not ready for the log")],
    ids=["damaged", "cut", "gap", "late", "foreign", "none", "unlocked"])
def test_tail_that_may_lack_commits_is_refused(copy, harm, words):
    harm(copy)
    assert words in copy.refusal()
