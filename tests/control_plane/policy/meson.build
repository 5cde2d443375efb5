cases = files('../plane.cc')
