# Budgets of failed attempts. Compiled into the library of api/gateway.
limiter_sources = files('budget.cc', 'limiter.cc', 'refusals.cc')
