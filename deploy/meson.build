# What `meson install` adds to the programs (docs/operate/install.md).
install_data('../README.md', '../CHANGELOG.md', '../CONTRIBUTING.md', '../SECURITY.md',
  '../LICENSE', install_dir: doc_dir)
install_subdir('examples', install_dir: doc_dir)
install_subdir('../docs', install_dir: doc_dir)
# Prometheus loads the rules from here, and Debian compresses or leaves out what is documentation.
install_subdir('helm/halo/monitoring', install_dir: get_option('datadir') / 'halo')

foreach unit : ['halo.service', 'halo-adapter@.service']
  configure_file(input: 'systemd' / unit + '.in', output: unit,
    configuration: {'BINDIR': get_option('prefix') / get_option('bindir')},
    install_dir: 'lib/systemd/system')
endforeach
install_data('systemd/sysusers.conf', rename: 'halo.conf', install_dir: 'lib/sysusers.d')

# Manual pages are made from --help, so they list every flag. So are the completions of the servers,
# while `halo` prints its own.
from_help = []
foreach program : [halo_server, halo, halo_shadow]
  name = program.name()
  foreach format, file : {
    'man': [get_option('mandir') / 'man1', name + '.1'],
    'bash': [get_option('datadir') / 'bash-completion/completions', name],
    'zsh': [get_option('datadir') / 'zsh/site-functions', '_' + name],
    'fish': [get_option('datadir') / 'fish/vendor_completions.d', name + '.fish'],
  }
    command = [python, files('../tools/from_help.py'), format, program]
    if name == 'halo' and format != 'man'
      command = [program, 'completion', format]
    endif
    from_help += custom_target(name + '-' + format, output: file[1], capture: true,
      command: command, install: true, install_dir: file[0])
  endforeach
endforeach

alias_target('programs', halo_server, halo, halo_shadow)
alias_target('installable', from_help, halo_engine_lib, disk_libs)
