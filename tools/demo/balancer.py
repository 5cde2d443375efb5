"""Plays a load balancer. It joins each connection to the first replica that accepts it."""

import contextlib
import ipaddress
import select
import socket
import socketserver
import threading


def relay(client: socket.socket, replica: socket.socket) -> None:
    peers = {client: replica, replica: client}
    while replica in peers:
        for source in select.select(list(peers), [], [])[0]:
            if data := source.recv(1 << 16):
                peers[source].sendall(data)
            else:
                peers.pop(source).shutdown(socket.SHUT_WR)


def serve(listen: str, replicas: list[str]) -> str:
    """Returns its URL. `replicas` may change later."""
    class Connection(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            for url in filter(None, replicas):
                with socket.socket() as replica:
                    if replica.connect_ex(("127.0.0.1", int(url.rpartition(":")[2]))) == 0:
                        for end in (self.request, replica):
                            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                        with contextlib.suppress(OSError):
                            relay(self.request, replica)
                        return

    class Server(socketserver.ThreadingTCPServer):
        allow_reuse_address = daemon_threads = True
        request_queue_size = 128

    host, _, port = listen.rpartition(":")
    try:
        # A login link works only on this machine, and the balancer would hide other callers.
        if not ipaddress.IPv4Address("127.0.0.1" if host == "localhost" else host).is_loopback:
            raise ValueError("it is not a loopback address")
        server = Server((host, int(port)), Connection)
    except (OSError, OverflowError, ValueError) as error:
        raise OSError(f"cannot listen on {listen}: {error}") from error
    threading.Thread(target=server.serve_forever, args=(60,), daemon=True).start()
    return f"http://{host}:{server.server_address[1]}"
