# Evidence, statistics and verdicts.
evidence_sources = files('clickhouse.cc', 'evaluate.cc', 'plan.cc', 'queries.cc', 'report.cc',
  'run.cc', 'statistics.cc', 'verdicts_file.cc')
