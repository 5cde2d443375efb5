cases += files()
