apiVersion: v2
name: halo
description: Halo, an event-sourced control-plane server. Takes the values of the charts halos and hyperfleet-api.
type: application
version: 0.1.0
appVersion: 0.1.0
kubeVersion: ">=1.23.0-0"
