apiVersion: halos.dev/v1
kind: Gateway
name: gateway
baseURL: https://gateway.example.com
---
apiVersion: halos.dev/v1
kind: Profile
name: base
---
apiVersion: halos.dev/v1
kind: Ring
name: all
profile: base
membership: {default: true}
---
apiVersion: halos.dev/v1
kind: Toggle
name: red
---
apiVersion: halos.dev/v1
kind: Toggle
name: blue
