"""Questions about JSON: members' answers, Patroni's objects in Kubernetes, and PostgreSQL's settings. Each question is a function here.
Shell scripts ask them by name (patroni.sh, `json`).

    patroni.py QUESTION [ARGUMENT...] <JSON

It prints a text as it is, a list line by line, and nothing for None. True and False are the exit status. The script fails when the
input is no JSON: then no member has answered.
"""

import json
import re
import sys


def member_of(pod):
    """A member's name, from the name of its pod."""
    return pod.rpartition("-")[0]


# --- what members answer to GET /patroni ---------------------------------------------------------------------------------


def identity(member):
    """The identity of the member's database."""
    return member.get("database_system_identifier")


def state(member):
    """The state of the member's server."""
    return member["state"]


def replayed(replica):
    """How far the replica has replayed its WAL. Fails while its server does not run."""
    return replica.get("xlog", {}).get("replayed_location") or False


def position(member):
    """The end of the WAL that the member has written, in bytes. 0 while its server does not run."""
    log = member.get("xlog", {})
    return max(log.get(name) or 0 for name in ("location", "received_location", "replayed_location"))


def end_without(leader, members):
    """TIMELINE POSITION of the leader's WAL. Fails while one of these members may confirm writes."""
    confirming = {member_of(each["application_name"]) for each in leader.get("replication") or [] if each.get("sync_state") != "async"}
    return confirming.isdisjoint(members.split(",")) and position(leader) > 0 and f"{leader['timeline']} {position(leader)}"


def has_reached(member, end):
    """Whether the member leads or follows, and has the WAL up to this position."""
    return (member.get("role") == "primary" or member.get("replication_state") == "streaming") and position(member) >= int(end)


def waits_for_restart(member):
    """Whether a setting takes effect only when the member's server restarts."""
    return member.get("pending_restart") is True


def followers(leader):
    """Names of the members that replicate from this leader. Backups and other clients replicate too, under other names."""
    names = [each["application_name"] for each in leader.get("replication") or []]
    return [member_of(name) for name in names if re.search(r"-\d+-0$", name)]


def members(answers):
    """MEMBER ROLE STATE LAG PRIORITY of each member that has answered. Fails when there is none."""

    def leads(member):
        return member.get("role") == "primary" and member["state"] == "running" and not member.get("cluster_unlocked")

    leader = max(filter(leads, answers), key=lambda member: member["timeline"], default=None)

    def line(member):
        received = member.get("xlog", {}).get("received_location")
        if member is leader:
            lag = 0
        elif leader and received:
            lag = max(0, leader["xlog"]["location"] - received)
        else:
            lag = "unknown"
        return " ".join(
            [
                member_of(member["patroni"]["name"]),
                "leader" if member is leader else "replica",
                member.get("replication_state", member["state"]).replace(" ", "-"),
                str(lag),
                str(member.get("tags", {}).get("failover_priority", 1)),
            ]
        )

    return [line(member) for member in answers] or False


def has_votes(answers, members, candidate, needed, former, on_disk, births):
    """Whether enough members, the candidate among them, have no newer data than it. The former leader has every write, so it is enough.

    Patroni reports no timeline while its server has another password of replication than the Secret. The candidate then has the timeline
    of its disk. Another member may have the newest one in the cluster record (history.sh).
    """
    said = {member_of(each["patroni"]["name"]): each for each in answers if each.get("role") == "replica" and each["state"] == "running"}
    own = said.get(candidate)

    def votes(member):
        timeline = own.get("timeline") or int(on_disk, 16)
        newest = max([timeline, *(int(number, 16) for number in re.findall(r"(\w+)=", births))])
        return member is own or (member.get("timeline") or newest, position(member)) <= (timeline, position(own))

    voters = [name for name in members.split(",") if own and name in said and identity(said[name]) == identity(own) and votes(said[name])]
    return former in voters or len(voters) >= int(needed)


# --- Patroni's objects in Kubernetes (ConfigMaps), and its settings ------------------------------------------------------


def notes_of(config_map):
    return config_map["metadata"].get("annotations") or {}


def lock_owner(leader):
    """The pod that holds the leader's lock."""
    return notes_of(leader).get("leader")


def lock(leader):
    """POD TIME: the owner of the leader's lock, and the time of its last renewal."""
    return " ".join(notes_of(leader).get(name) or "-" for name in ("leader", "renewTime"))


def last_leader(sync):
    """The last leader that Patroni has noted for quorum commit."""
    return member_of(notes_of(sync).get("leader") or "")


def is_strict(settings):
    """Whether a leader without followers acknowledges nothing."""
    return settings.get("synchronous_mode_strict") is True


def needs_votes(sync, members, candidate):
    """How many members must have no newer data than a replica, so that one of them has each acknowledged write. None: it needs no vote."""
    count = len(set(members.split(",")) - {""})
    # There is no note without quorum commit, after an election, and after a person has given the last writes up.
    if last_leader(sync) in ("", candidate) or count < 2:
        return None
    voters = set((notes_of(sync).get("sync_standby") or "").split(",")) - {""}
    # The replicas that confirm a write (patroni/quorum.py). They are fewer than planned during scaling, and while most are away.
    confirming = len(voters) - int(notes_of(sync).get("quorum") or 0)
    return count - min(max(confirming, 1), count // 2)


def with_voters(sync, members, answers):
    """The patch that lets replicas replace a leader which was lost after they were away. None while that is not needed, or not safe.

    Patroni's note names no voter then, so no replica may lead. But a leader alone acknowledges nothing: each acknowledged write is on one
    of the other members. So those on the newest timeline become voters, and Patroni promotes the one that is not behind any other. It
    compares positions, which is right only within one timeline.
    """
    lost = last_leader(sync)
    others = set(members.split(",")) - {"", lost}
    said = {member_of(each["patroni"]["name"]): each for each in json.loads(answers)}
    if not lost or notes_of(sync).get("sync_standby") or not others or not others <= set(said):
        return None
    replicas = [said[member] for member in others]
    if not all(each.get("role") == "replica" and each["state"] == "running" and each.get("cluster_unlocked") for each in replicas):
        return None
    if len({identity(each) for each in replicas}) > 1:
        return None
    newest = max(each.get("timeline") or 0 for each in replicas)
    voters = sorted(f"{member}-0" for member in others if (said[member].get("timeline") or newest) == newest)
    annotations = {"sync_standby": ",".join(voters), "quorum": str(len(voters) - 1)}
    return json.dumps({"metadata": {"resourceVersion": sync["metadata"]["resourceVersion"], "annotations": annotations}})


def merged(old, new):
    """Settings after a change, as Patroni merges them (patroni/utils.py, patch_config): null removes a value."""
    if not isinstance(new, dict):
        return new
    result = dict(old) if isinstance(old, dict) else {}
    for name, value in new.items():
        if value is None:
            result.pop(name, None)
        else:
            result[name] = merged(result.get(name), value)
    return result


def change_of(config, settings):
    """The patch that puts these settings into Patroni's ConfigMap. None when the ConfigMap has them already."""
    old = json.loads(notes_of(config).get("config") or "{}")
    new = merged(old, json.loads(settings))
    if new == old:
        return None
    annotations = {"config": json.dumps(new, separators=(",", ":"))}
    return json.dumps({"metadata": {"resourceVersion": config["metadata"]["resourceVersion"], "annotations": annotations}})


# --- PostgreSQL's settings: NAME -> VALUE --------------------------------------------------------------------------------


def names(settings):
    return sorted(settings)


def options(settings):
    """The settings as options of the program `postgres`."""
    return [f"--{name}={value}" for name, value in settings.items()]


def own_options(configuration):
    """The settings in a member's own configuration, patroni.yml, as options of the program `postgres`."""
    return options(configuration["postgresql"]["parameters"])


def prepared_transactions(settings):
    """How many transactions may be prepared."""
    return settings.get("max_prepared_transactions", 0)


QUESTIONS = (
    *(identity, state, replayed, waits_for_restart, followers, members, has_votes),
    *(end_without, has_reached),
    *(lock_owner, lock, last_leader, is_strict, needs_votes, with_voters, change_of),
    *(names, options, own_options, prepared_transactions),
)


def main(name, *args):
    [question] = [each for each in QUESTIONS if each.__name__ == name]
    try:
        given = json.load(sys.stdin)
    except ValueError:
        return 1
    answer = question(given, *args)
    if isinstance(answer, bool):
        return 0 if answer else 1
    for line in answer if isinstance(answer, list) else [] if answer is None else [answer]:
        print(line)
    return 0


sys.exit(main(*sys.argv[1:]))
