cases = files()
