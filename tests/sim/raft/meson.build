# Stories: one mechanism each, told to the core through raft-driver.
raft_stories = find_program('../../tools/raft-stories')
foreach story : ['check-quorum', 'check-quorum-loyalty', 'commit-own-term', 'crash-unsynced',
                 'durable-append', 'durable-vote', 'election-higher-term', 'election-majority',
                 'election-one-vote', 'election-split-vote', 'election-timers',
                 'election-up-to-date', 'membership-disruptive', 'membership-in-force',
                 'membership-learner', 'membership-one-at-a-time', 'membership-remove-leader',
                 'membership-rolls-back', 'no-op', 'partition', 'prevote', 'read-index',
                 'read-index-deposed', 'read-index-new-leader', 'read-lease',
                 'replication-commit', 'replication-conflict', 'replication-hint',
                 'replication-network', 'replication-window', 'restart', 'restored-disk',
                 'snapshot', 'snapshot-configuration', 'snapshot-install', 'transfer',
                 'transfer-and-loyalty']
    test('raft story ' + story, raft_stories, args: [raft_driver, files(story + '.story')],
         suite: 'sim')
endforeach
test('raft driver: noise', find_program('../../tools/raft-noise'), args: [raft_driver, '200'],
     suite: 'sim')
