apiVersion: v2
name: halo
description: Halo, an event-sourced control-plane server. Takes the values of the charts halos and hyperfleet-api.
type: application
# `./dev release` keeps these two equal to the version in meson.build.
version: 0.8.0
appVersion: 0.8.0
kubeVersion: ">=1.23.0-0"
