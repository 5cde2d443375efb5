kind: Database
name: reports
labels: {source: git}
spec: {connections: 5}
