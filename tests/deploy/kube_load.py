"""Clients that write and read through a Service. They never repeat a request."""

import http.client
import itertools
import json
import random
import threading
import time
from collections import Counter
from collections.abc import Callable

from chart_secrets import OPERATOR
from kube_pod import Pod

# Sends a request and returns the body of its answer, which must be a success.
Send = Callable[[str, str, object], str]
# Writes something and reads it back. It gets the numbers of the client and of its round.
Work = Callable[[Send, int, int], None]
# Those of the pods' policy.
EXPERIMENTS = ["smart-next", "long-context-search-for-very-large-repositories-in-all-regions"]


class Load:
    """Each client has two connections, so that one replica reads what another has written."""

    def __init__(self, endpoints: list[Pod], work: Work, clients: int) -> None:
        # The ready pods. A connection stays with its pod when that leaves the list.
        self.endpoints = endpoints
        self.work = work
        self.answered: Counter[str] = Counter()
        self.rounds = 0
        self.failures: list[str] = []
        self.lock = threading.Lock()
        self.stopping = threading.Event()
        self.threads = [threading.Thread(target=self.run, args=(one,)) for one in range(clients)]
        for thread in self.threads:
            thread.start()

    def stop(self) -> None:
        self.stopping.set()
        for thread in self.threads:
            thread.join()

    def run(self, client: int) -> None:
        connections: dict[str, http.client.HTTPConnection] = {}

        def send(method: str, path: str, body: object) -> str:
            if method not in connections:
                pod = random.choice(list(self.endpoints))
                connections[method] = http.client.HTTPConnection(pod.address, pod.port("http"), 30)
            connection = connections.pop(method)
            connection.request(method, path, json.dumps(body) if body else None, OPERATOR)
            answer = connection.getresponse()
            text = answer.read().decode()
            if answer.will_close or random.random() < 0.05:
                connection.close()
            else:
                connections[method] = connection
            assert answer.status < 300, f"{method} {path}: {answer.status} {text}"
            with self.lock:
                self.answered[connection.host] += 1
            return text

        for number in itertools.takewhile(lambda _: not self.stopping.is_set(), itertools.count()):
            try:
                self.work(send, client, number)
                with self.lock:
                    self.rounds += 1
            except (AssertionError, OSError, http.client.HTTPException) as error:
                self.failures.append(repr(error))
            time.sleep(0.02)
        for connection in connections.values():
            connection.close()


def make_cluster(send: Send, client: int, number: int) -> None:
    name = f"client{client}-{number}"
    made = send("POST", "/api/hyperfleet/v1/clusters",
                {"kind": "Cluster", "name": name, "spec": {"replicas": 3}})
    assert json.loads(send("GET", json.loads(made)["href"], None))["name"] == name


def kill_experiment(send: Send, client: int, number: int) -> None:
    name = EXPERIMENTS[client]
    send("POST", f"/api/v1/experiments/{name}/kill", {"reason": f"round {number}"})
    assert f'"{name}"' in send("GET", "/api/v1/killswitch", None), "the kill is not listed"
    send("POST", f"/api/v1/experiments/{name}/unkill", {"reason": "fixed"})
