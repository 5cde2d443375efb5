# The changelog's upgrade steps, for the library programs of earlier releases.

# 0.7.0: a retry key needs its request.
s/(\.retry_key = "[^"]*")(}|, \.tenant)/\1, .request = "an invoice"\2/

# 0.7.0: with a snapshot_dir, states must be comparable.
s/^  std::string name, email;$/&\n  bool operator==(const Person\&) const = default;/
