"""The commands that released_commands_test.py compares, and where their output may differ."""

STORE = "--data-dir ../data"

# A release runs the commands of its version and of earlier ones, in this order, in a checkout and
# with HALO_SERVER set. A number at the start is the exit code, and `alice` stands for her session
# instead of the operator's token. The test's `expand` fills in each $NAME. `context` finds a login
# that the release has stored.
COMMANDS: dict[str, str] = {}
COMMANDS["0.5.0"] = f"""\
upgrade status
upgrade finish --reason r --yes
store id
store id {STORE}
store detach {STORE} --reason r --yes
recover save ../saved
recover save ../saved {STORE}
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
"""
COMMANDS["0.4.0"] = """\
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
"""
COMMANDS["0.3.0"] = f"""\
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
users revoke-sessions bob@example.com
alice logout
"""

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

# These differ from one release only, and take the place of an entry above.
LINE_SEPARATOR = ("JSON now escapes a line separator, which keeps its value", r"\u2028|\\u2028")
NEW_CHECKS = ("it shows the store's id, the upgrade and the streams; free space changes by itself",
              r'\w+ +(store|upgrade|streams)  .*\n( {20}.*\n)?'
              r'|\{"advice":"[^"]*","area":"(store|upgrade)"[^}]*\},|\d+ of \d+'
              r'|,\{"advice":"","area":"streams"[^}]*\}')
STUCK = ("it warns of stuck resources",
         r'warn +adapters  .*\n {20}.*\n|\{"advice":"[^"]*","area":"adapters"[^}]*\},')
NEW_MEMBER = ("a resource's record has a new member", ',"schedule_change":"none"')


def new_streams(names: str) -> tuple[str, ...]:
    return ("the release lacks these streams",
            rf'({names})  .*\n|,\{{"name":"({names})"[^{{}}]*(\{{\}})?\}}|(\{{\}}\n)+\Z')


def both(one: tuple[str, ...], other: tuple[str, ...]) -> tuple[str, ...]:
    return tuple(map("|".join, zip(one, other)))


LISTS_STREAMS = (f"journal streams {STORE}", f"journal diff {STORE} --compare ../data",
                 f"journal verify {STORE}", f"replay {STORE} --print")
CORRECTED: dict[str, dict[str, tuple[str, ...]]] = {}
CORRECTED["0.5.0"] = {
    f"doctor --policy-dir . {STORE}": both(FREE_SPACE, STUCK),
    "kinds apply -f ../../kind.yaml --dry-run": ("JSON has a new member", r',"warnings":\[\]'),
    **dict.fromkeys(("kinds apply -f ../../kind.yaml --reason r", "kinds apply -f ../../kind.yaml"),
                    ("JSON has two new members", r',"(effects|warnings)":\[\]')),
    "adapter run broker --kind Topic --server $DIRECT -- sh ../../adapter.sh": (
        "the script's input has three new members", r',"owner" :null,"reports" :{},"targets" :{}'),
}
CORRECTED["0.4.0"] = {
    f"doctor --policy-dir . {STORE}": both(NEW_CHECKS, STUCK),
    f"journal cat {STORE}": NEW_MEMBER,
    "init ../acme": ("it advises tokens for programs", r"; give each\n.*`halo tokens create`"),
    "undo --actor ops --since $START --dry-run": (
        "the hint names a command that an editor may run", "`halo (audit list|history)`"),
    **dict.fromkeys(LISTS_STREAMS, new_streams("lineage|kinds")),
}
CORRECTED["0.3.0"] = {
    "toggle eval --user alice@example.com": (
        "a toggle that the server has killed was shown as on",
        r'(on |off)(?=  github-mcp)| +(the toggle is killed|killed by .*)\n'
        r'|\{"kill(ed)?":[^\]]*"name":"github-mcp".*?"why":"[^"]*"\}'),
    f"doctor --policy-dir . {STORE}": both(NEW_CHECKS, (
        "it has more checks to skip, and `1 issues` lost its s",
        r'skip .*\n|\{"advice":"","area":"\w+","grade":"skip"[^}]*\},|(?<=1 issue)s')),
    "whoami --user alice@example.com --groups Platform": (
        "JSON has a new member for names in another case", r',"warnings":\[.*?matters"\]'),
    f"journal cat {STORE}": both(LINE_SEPARATOR, NEW_MEMBER),
    **dict.fromkeys(LISTS_STREAMS, new_streams("recovery|lineage|kinds")),
    f"replay {STORE} --print": both(LINE_SEPARATOR, new_streams("recovery|lineage|kinds")),
}

WRITES_FILES = ("exp (start|pause|conclude)|backup|controller|journal (export|trim)"
                "|init|login|context|restore-backup|devices enroll"
                "|store detach|recover save|adapter run")
