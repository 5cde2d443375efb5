kind: Halos
org: acme
selfService: {enabled: true, launchers: [laptop], enrollmentTTLSeconds: 900}
