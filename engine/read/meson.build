# The catch-ups and pages that readers share.
engine_sources += files('coalescer.cc', 'lane.cc', 'page_cache.cc', 'recent_rows.cc')
