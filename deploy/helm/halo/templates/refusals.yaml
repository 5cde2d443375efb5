{{- /* Renders nothing, and fails with all that is wrong with the values. */}}
{{- $h := include "halo.settings" . | fromJson }}
{{- $checks := dict "store" $h.server.enabled "control" $h.server.enabled "resources" $h.server.enabled
      "access" (and $h.server.enabled (not $h.config.existingConfigMap))
      "halos" $h.server.enabled "pooler" $h.halo.pooler.enabled "shadow" $h.shadow.enabled "pods" true "runners" true
      "egress" (eq (include "halo.egress.mode" $h) "refuse") }}
{{- $lines := include "halo.refusals.cluster" (list $h .Capabilities.KubeVersion.Version) }}
{{- $lines = print $lines (include "halo.refusals.deletions" (list $h .Capabilities.APIVersions)) }}
{{- $lines = print $lines (include "halo.refusals.keys" (list $h .Values (.Files.Get "defaults/keys.yaml" | fromYaml))) }}
{{- range $name, $applies := $checks }}
  {{- if $applies }}{{ $lines = print $lines (include (print "halo.refusals." $name) $h) }}{{ end }}
{{- end }}
{{- with trim $lines }}{{ fail . }}{{ end }}
