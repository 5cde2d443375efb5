proposals_dep = declare_dependency()
