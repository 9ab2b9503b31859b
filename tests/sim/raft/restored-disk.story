# SPDX-License-Identifier: Apache-2.0
# A member whose disk went back in time has forgotten entries and votes.  Once it has heard a
# leader, it no longer acts on the old disk.
## no vote for a log that lacks committed entries
node 1 voters=1,2,3 log=1:a term=1
rpc 1 app_req from=2 term=2 prev=5:2 commit=5
rpc 1 vote_req from=3 term=3 last=4:2
? state 1 term=3 vote=0
rpc 1 vote_req from=3 term=4 last=9:1
? state 1 term=4 vote=0
rpc 1 vote_req from=3 term=5 last=5:2
? state 1 term=5 vote=3

## no campaign without the committed entries
node 1 voters=1,2,3 log=1:a term=1
rpc 1 app_req from=2 term=2 prev=5:2 commit=5
campaign 1
? state 1 role=follower term=2

## no vote in a term that has a leader
node 1 voters=1,2,3 log=1:a term=1
rpc 1 app_req from=2 term=2 prev=1:1 commit=1
rpc 1 vote_req from=3 term=2 last=1:1
? state 1 term=2 vote=0
