#!/bin/sh
# usage: pooler.sh DIRECTORY PORT POOL_SIZE SSL_MODE CA_FILE
# Starts PgBouncer in transaction mode in front of the database that the variables name.
set -eu
umask 077
cd "$1"

# Prints a text between two marks, and doubles each mark within it.
enclose() {
  printf '%s%s%s' "$1" "$(printf '%s' "$2" | sed "s/$1/$1$1/g")" "$1"
}

# Prints the line for PgBouncer's file of users.
login() {
  printf '%s %s\n' "$(enclose '"' "$(sed '' "$HYPERFLEET_DATABASE_USERNAME_FILE")")" \
    "$(enclose '"' "$(sed '' "$HYPERFLEET_DATABASE_PASSWORD_FILE")")"
}

# PgBouncer will take this process's id. The braces keep Kubernetes from reading an escaped dollar.
pooler=${$}
current=$(login)
previous=
printf '%s\n' "$current" >users
# The Secret may be rotated, also between the reading of its two files. A replaced user stays in the
# list, because the server's open connections still use it.
while sleep 1 && kill -0 "$pooler" 2>/dev/null; do
  next=$(login)
  if [ "$next" != "$current" ] && [ "$next" = "$(login)" ]; then
    if [ "${next%%'" "'*}" != "${current%%'" "'*}" ]; then
      previous=$current
    fi
    current=$next
    printf '%s\n' "$previous" "$current" >users
    kill -HUP "$pooler"
  fi
done &
cat >pgbouncer.ini <<END
[databases]
* = host=$(enclose "'" "$HYPERFLEET_DATABASE_HOST") port=$HYPERFLEET_DATABASE_PORT

[pgbouncer]
listen_addr = 127.0.0.1
listen_port = $2
unix_socket_dir =
auth_type = scram-sha-256
auth_file = $1/users
pool_mode = transaction
default_pool_size = $3
max_client_conn = 250
server_login_retry = 1
server_tls_sslmode = $4
${5:+server_tls_ca_file = $5}
log_connections = 0
log_disconnections = 0
END
exec pgbouncer pgbouncer.ini
