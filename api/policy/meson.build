policy_dep = declare_dependency()
