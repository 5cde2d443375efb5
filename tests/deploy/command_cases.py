"""The commands that released_commands_test.py compares, and where their output may differ."""

STORE = "--data-dir ../data"
PROGRAM_STORE = "--data-dir ../library/files/data"

# Both programs run these in this order, in a checkout and with HALO_SERVER set. A number at the
# start is the exit code, and `alice` stands for her session instead of the operator's token. The
# test's `expand` fills in each $NAME. `context` finds a login that the release has stored.
CASES = f"""\
store id
store id {STORE}
store detach {STORE} --reason r --yes
recover save ../saved
recover save ../saved {STORE}
recover confirm --reason r --yes
recover confirm {STORE} --reason r --yes
recover waive {STORE} --reason r --yes
store copy --move {PROGRAM_STORE} --to-data-dir ../copy
store reclaim --data-dir ../library/moved/source
journal cat {PROGRAM_STORE} --stream accounts
journal mirror {PROGRAM_STORE} --stream accounts --to-database-url-file ../../mirror-url --once
kinds
kinds list
kinds get Database
1 kinds get None
kinds apply -f ../../kind.yaml --dry-run
kinds apply -f ../../kind.yaml --reason r
kinds delete Topic --reason r
kinds apply -f ../../kind.yaml
apply -f ../../orders.yaml --dry-run
apply -f ../../orders.yaml
adapter run broker --kind Topic --server $DIRECT -- sh ../../adapter.sh
get databases --reports
delete topic orders --reason r
get topics
restore topic orders --yes
apply -f ../../refunds.yaml --prune -l repo=topics
delete topic refunds --now --reason r
tokens create broker --role adapter --adapter broker --kind Topic
version
help kill
completion bash
policy reference
policy schema
init ../acme
login $SERVER --with-token
context
context list
context use prod
context delete prod
restore-backup ../kept/backup.db --data-dir ../restored --create
audit list
get
get clusters
get cluster cluster-05
1 get cluster none
1 diff -f ../../cluster.yaml
apply -f ../../cluster.yaml
diff -f ../../cluster.yaml
revert cluster cluster-05 --yes
delete cluster cluster-05 --reason r
restore cluster cluster-05 --yes
pause cluster cluster-05 --reason r
resume cluster cluster-05
rerun cluster cluster-05
history cluster cluster-05
wait cluster cluster-05 --for Reconciled=False --timeout 0
undo --actor ops --since $START --dry-run
recover
recover apply $LOST_WRITE --yes
recover dismiss --all --reason r --yes
tokens
tokens list
tokens create ci --role viewer
tokens revoke ci --reason r
rollout approvals new-model
rollout approve next
freeze on --reason r
freeze status
1 freeze check
freeze off --reason r
freeze check
budget correct each-user --key user:alice@example.com --usd 1 --reason r
alice devices enroll
alice requests create mcp-server wiki --justification mistake
alice requests withdraw $REQUEST
users erase bob@example.com --reason r --dry-run
users erase bob@example.com --reason r
--version
2
2 exp
2 devics
2 kill opus-canary
policy check
1 policy check nowhere
policy compile
whoami --user alice@example.com --groups platform
whoami --user alice@example.com --groups Platform
toggle list
toggle stale
toggle eval --user alice@example.com
toggle eval --user alice@example.com --policy-dir . --ring team --killed old
exp list
exp list --server $SERVER
exp show opus-canary
exp show opus-canary --server $SERVER
exp analyze opus-canary --clickhouse-url $SERVER/clickhouse
exp start checkout
exp pause opus-canary
exp conclude opus-canary
1 exp start opus-canary
rollout list
rollout plan next
rollout status next
rollout status next {STORE}
rollout status next --server $SERVER --policy-dir .
rollout simulate next
rollout advance next --reason r --dry-run
rollout pause next --reason r --dry-run
rollout rollback next --reason r --dry-run
controller run --once --no-pr --data-dir ../new --clickhouse-url $SERVER/clickhouse
agents list
audit verify {STORE} --public-key-file ../../audit.pub
audit verify --file ../kept/files-audit.jsonl
audit prove $ENTRY {STORE}
audit check ../kept/files-proof.jsonl --public-key-file ../../audit.pub
backup ../copy.db {STORE}
doctor --policy-dir . {STORE}
journal streams {STORE}
journal cat {STORE}
journal tail {STORE} --stream killswitch --from 4 --to 5
journal export {STORE} --stream resources --file ../out
journal trim {STORE} --stream resources --older-than 1d --file ../out
journal diff {STORE} --compare ../data
journal verify {STORE}
replay {STORE} --print
kills
devices
devices list
devices show $DEVICE
1 devices show none
users show alice@example.com
requests
requests list --status pending
effects
alice me
alice me devices
alice catalog
alice launch laptop
console
budget
budget status --key org
scim
scim status
scim users
scim groups
scim token
agents revocations
alice agents delegate planner
agents egress search --credential-file ../../credential
agents revoke --subject agent:planner --reason r
kill opus-canary --reason r
unkill opus-canary
toggle kill github-mcp --unkill
toggle propose github-mcp --default on --reason r
exp propose opus-canary --status paused
requests approve $REQUEST
requests deny $REQUEST --note r
alice requests create mcp-server wiki --justification r
devices revoke $DEVICE
users revoke-sessions alice@example.com
alice logout
""".splitlines()

# The preceding release has these commands, and this build does not.
REMOVED: set[str] = set()

# These results differ on purpose. Each has its reason, and a pattern for the part that differs.
VERSION = ("each release has its own number", r"\d+\.\d+\.\d+")
GROWS = ("each new flag or field adds to it, so only its start is compared", r"(?s)(?<=.{20}).+")
FREE_SPACE = ("free space changes by itself", r"\d+ of \d+")
VARYING = {
    "--version": VERSION,
    "version": VERSION,
    "completion bash": GROWS,
    "policy reference": GROWS,
    "policy schema": GROWS,
    f"store detach {STORE} --reason r --yes": (
        "the new id is random", r'(?<=is now )[\w-]{36}|(?<="id":")[\w-]{36}'),
    "scim token": ("each token is random", r"[\w-]{43,64}"),
    f"doctor --policy-dir . {STORE}": FREE_SPACE,
}

# These differ from the preceding release only, and take the place of an entry above.
CORRECTED: dict[str, tuple[str, str]] = {
    "store reclaim --data-dir ../library/moved/source": (
        "a database has no `dataDir`, so the result has a further member", r',?"reclaimed":true,?'),
    "restore-backup ../kept/backup.db --data-dir ../restored --create": (
        "every restored backup needs a confirmation", r"(?m)^.*the next start.*$"),
    f"doctor --policy-dir . {STORE}": (
        "the doctor says who vouches for the store",
        FREE_SPACE[1] + r'|(?m:^ok +history .*\n)|\{[^{}]*"area":"history"[^{}]*\},'),
}

WRITES_FILES = ("exp (start|pause|conclude)|backup|controller|journal (export|trim)"
                "|init|login|context|restore-backup|devices enroll"
                "|store (detach|copy|reclaim)|recover (save|confirm|waive)|adapter run")
