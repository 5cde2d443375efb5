# tests/embedding builds the example as a user does. This target serves editors and the linter.
executable('ledger', files('ledger.cc'), dependencies: store_dep, build_by_default: false)
