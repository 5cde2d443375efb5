# Roles and permissions. Compiled into the library of api/gateway.
roles_sources = files('roles.cc')
