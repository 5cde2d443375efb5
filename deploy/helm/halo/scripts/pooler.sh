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

printf '%s %s\n' "$(enclose '"' "$HYPERFLEET_DATABASE_USERNAME")" \
  "$(enclose '"' "$HYPERFLEET_DATABASE_PASSWORD")" >users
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
