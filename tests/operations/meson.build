# The runbook's commands, the alerts and the dashboards, against real servers.
test('operations', python, args: [files('../run_unittest.py'), meson.current_source_dir()],
  env: {'HALO_TEST_PROGRAMS': ':'.join([halo_server.full_path(), halo.full_path(),
                                        halo_shadow.full_path()]),
        'HALO_TEST_LONG': 'RecoveryTest.*:SecretsTest.*:TasksTest.*',
        'HALO_TEST_LONG_CODE': ':'.join([
          'tests/operations/', 'docs/operate/backup.md', 'docs/operate/failures.md',
          'docs/operate/install.md', 'docs/operate/postgres.md', 'docs/operate/restore.md',
          'docs/operate/retention.md', 'docs/operate/secrets.md',
          'docs/reference/lost-write-cases.md', 'docs/reference/settings.md'])},
  depends: [halo_server, halo, halo_shadow], protocol: 'gtest', suite: 'e2e',
  is_parallel: false, timeout: 300, priority: 1)
