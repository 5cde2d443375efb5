# Enrollment, devices, reports and posture.
fleet_lib = static_library('fleet',
  files('capability.cc', 'device_gate.cc', 'devices.cc', 'enroll.cc', 'hosts.cc', 'launch.cc',
        'listing.cc', 'owners.cc', 'posture.cc', 'report.cc', 'sighting_writer.cc', 'view.cc'),
  include_directories: root_inc, dependencies: [pch_dep, releases_dep])
fleet_dep = declare_dependency(link_with: fleet_lib, dependencies: [releases_dep])
