# What all commands share: options, the HTTP client, logins and output.
cli_sources += files('client.cc', 'command.cc', 'completion.cc', 'contexts.cc', 'grants.cc',
  'new_files.cc', 'progress.cc', 'report.cc', 'style.cc', 'terminal.cc', 'token_file.cc',
  'usage.cc', 'yaml_output.cc')
