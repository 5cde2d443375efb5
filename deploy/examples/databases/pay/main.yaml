kind: Database
name: main
labels: {source: git}
spec: {connections: 20}
