"""Plays the login of a team's member."""

import hmac
import secrets

import clients
import roles


def link(console: str, user: str, group: str) -> str:
    """Returns a secret link. Cookies ignore ports, so the console gets the session that it sets."""
    path = "/member/" + secrets.token_urlsafe(24)

    def respond(request: roles.Handler) -> None:
        if not hmac.compare_digest(request.path.encode(), path.encode()):
            request.answer(404, b"Use the link that the demo has printed.\n")
            return
        cookie = clients.session_cookie(user, [group])
        request.answer(303, headers={"Set-Cookie": f"{cookie}; Path=/; HttpOnly; SameSite=Lax",
                                     "Location": f"{console}/"})

    return roles.serve(respond) + path
