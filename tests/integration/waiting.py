# SPDX-License-Identifier: Apache-2.0
"""The loop in which all suites wait for something to happen."""
import time


def wait_for(what, probe, seconds=60, *, pause=0.02, longest_pause=0, not_yet=(), process=None, log=str,
             sleep=time.sleep):
    """Returns the first true value of probe().  Fails after @seconds, or when @process ends, and then shows log().

    The exceptions @not_yet count as a false value; any other ends the wait.  The pause between two tries grows with
    the time that has passed, and with the time that a try takes, from @pause to @longest_pause.  @sleep may return
    early, like the wait() of a condition variable."""
    begun = time.monotonic()
    while True:
        passed = time.monotonic() - begun   # before the probe, so that it runs once more after a pause of the machine
        try:
            last = probe()
            if last:
                return last
        except not_yet as error:
            last = error
        assert process is None or process.poll() is None, "the process ended before %s\n%s" % (what, log())
        if passed >= seconds:
            raise AssertionError(("%s did not happen in %g s (last: %r)\n%s" % (what, seconds, last, log())).rstrip())
        took = time.monotonic() - begun - passed
        sleep(max(pause, min(longest_pause, passed / 20 + 2 * took)))
