# Checks records, and folds them into views.
engine_sources += files('followed_stream.cc', 'follower.cc', 'follower_loading.cc',
  'history.cc', 'lineage.cc', 'rebuilder.cc', 'stream_loader.cc', 'view.cc', 'view_publisher.cc')
