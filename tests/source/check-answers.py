#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The compiler takes an answer or an event only if it is what the method answers with.

usage: check-answers.py COMPILER [ARGUMENT...]"""
import subprocess
import sys

import source

TEXT = """#include "libjaco/wire/rpc.h"
int answer(struct jaco_call *call, struct wire_%s *msg, struct jaco_err *err);
int answer(struct jaco_call *call, struct wire_%s *msg, struct jaco_err *err)
{
%s;
return err != NULL;
}
"""
REPLY = "jaco_call_reply(call, raftd_kv_get, msg)"
EVENT = "(void)jaco_call_event(call, raftd_metrics_stream, msg, err)"

verdict = source.Verdict()
for message, statement, is_right in (("got", REPLY, True), ("nothing", REPLY, False),
                                     ("node_metrics", EVENT, True), ("nothing", EVENT, False)):
    verdict.checked += 1
    got = subprocess.run([*sys.argv[1:], "-std=gnu23", "-D_GNU_SOURCE", "-fsyntax-only", f"-I{source.ROOT}", "-xc",
                          "-"],
                         input=TEXT % (message, message, statement), capture_output=True, text=True, check=False)
    if (got.returncode == 0) != is_right:
        verdict.wrong(f"{statement} with wire_{message}", got.stderr or "compiles")
verdict.end(least=4)
