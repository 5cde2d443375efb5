# Roles and permissions. Compiled into the library of api/gateway.
roles_sources = files('provisioning.cc', 'roles.cc')
