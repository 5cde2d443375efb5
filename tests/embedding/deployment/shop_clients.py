"""The load of a deployment: clients that repeat each write until some process has answered it."""

import concurrent.futures
import contextlib
import dataclasses
import itertools
import json
import threading
import time
from collections.abc import Callable, Iterator, Sequence

from shop_processes import Answer, Json, Shop

CENTS = 13
PAUSE_SECONDS = 0.1
# The process was away, it has written nothing, or it does not know whether it has.
TRY_AGAIN = (0, 503, 504)


@dataclasses.dataclass
class Write:
    kind: str
    path: str
    body: Json = dataclasses.field(default_factory=dict)
    reference: str = ""
    # The unique index that may refuse it.
    index: str = ""


class Clients:
    """Two clients place and ship orders. A third registers customers and delivers tea.

    Neighbouring writes go to different processes, and want the same reference or address.
    """

    def __init__(self, shops: Sequence[Shop]) -> None:
        self.shops = shops
        self.keys, self.orders, self.addresses = (itertools.count() for _ in range(3))
        self.acknowledged: list[tuple[Write, Json]] = []
        # The process, the kind of write and the status of each attempt.
        self.attempts: list[tuple[Shop, str, int]] = []
        self.running: list[concurrent.futures.Future[None]] = []
        self.has_failed = False
        self.buyers = [self.register(f"buyer-{number}@example.com", 0)["id"] for number in (1, 2)]
        self.deliver(100_000, 0)

    @contextlib.contextmanager
    def writing(self) -> Iterator[None]:
        stopping = threading.Event()

        def repeat(step: Callable[..., None], *arguments: str) -> None:
            while not stopping.wait(PAUSE_SECONDS):
                step(*arguments)
        with concurrent.futures.ThreadPoolExecutor(len(self.buyers) + 1) as threads:
            self.running = [threads.submit(repeat, self.buy, buyer) for buyer in self.buyers]
            self.running.append(threads.submit(repeat, self.supply))
            try:
                yield
            except BaseException:
                self.has_failed = True
                raise
            finally:
                stopping.set()
        self.raise_failure()

    def raise_failure(self) -> None:
        for client in self.running:
            if client.done():
                client.result()

    def results(self, kind: str) -> list[tuple[Write, Json]]:
        return [(write, result) for write, result in self.acknowledged if write.kind == kind]

    def buy(self, buyer: str) -> None:
        number = next(self.orders)
        write = Write("order", f"/customers/{buyer}/orders", {"tea": 1 + number % 5},
                      f"reference-{number // 2}", "by-reference")
        if order := self.write(write, number):
            self.write(Write("ship", f"/orders/{order['id']}/shipment"), number + 1)

    def supply(self) -> None:
        number = next(self.addresses)
        self.register(f"{number // 2}@example.com", number)
        self.deliver(1, number)
        time.sleep(PAUSE_SECONDS)

    def register(self, email: str, turn: int) -> Json:
        body = {"name": "Ada", "email": email}
        return self.write(Write("register", "/customers", body, index="by-email"), turn)

    def deliver(self, count: int, turn: int) -> None:
        self.write(Write("deliver", "/stock/tea", {"count": count, "cents": CENTS}), turn)

    def write(self, write: Write, turn: int) -> Json:
        """Returns the result, or an empty one if another row has the write's unique key."""
        headers = {"Idempotency-Key": str(next(self.keys)), "Order-Reference": write.reference}
        shop, answer = self.send(write, headers, turn)
        self.attempts.append((shop, write.kind, answer[0]))
        if answer[0] == 409 and write.index and f"unique index {write.index}" in answer[1]:
            return {}
        assert answer[0] == 200, f"{shop.name} answers {write} with {answer}"
        result: Json = json.loads(answer[1])
        self.acknowledged.append((write, result))
        # A client that has missed the answer asks again, perhaps a process of another release.
        shop, again = self.send(write, headers, self.shops.index(shop) + 1)
        assert again == answer, f"{shop.name} repeats {write} with {again}, and not {answer}"
        return result

    def send(self, write: Write, headers: dict[str, str], turn: int) -> tuple[Shop, Answer]:
        deadline = time.monotonic() + 120
        while True:
            shop = self.shops[turn % len(self.shops)]
            answer = shop.call("POST", write.path, write.body, headers)
            if answer[0] not in TRY_AGAIN:
                return shop, answer
            self.attempts.append((shop, write.kind, answer[0]))
            assert not self.has_failed and time.monotonic() < deadline, f"{write}: {answer}"
            turn += 1
            time.sleep(PAUSE_SECONDS)
