kind: Database
name: main
labels: {source: git}
spec: {}
