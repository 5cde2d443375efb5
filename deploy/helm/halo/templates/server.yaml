{{- $h := include "halo.settings" . | fromJson }}
{{- $s := $h.server }}
{{- if $s.enabled }}
{{- $part := list $h $s $h.names.component }}
{{- $selector := include "halo.selector" (list $h $h.names.component) | fromYaml }}
{{- $checksum := dict "checksum/config" (include "halo.server.checksum" $h) }}
{{- $probed := empty $h.ports.health | ternary "server" "health" }}
{{- $isTLS := eq (toString (dig $probed "tls" "enabled" false $h.file)) "true" }}
apiVersion: apps/v1
kind: Deployment
{{ include "halo.metadata" (list $h $h.names.server $h.names.component) }}
spec:
  {{- include "halo.deployment.head" $part | nindent 2 }}
  template:
    metadata:
      labels: {{- merge $selector (default dict $s.podLabels) | toYaml | nindent 8 }}
      annotations: {{- merge $checksum (default dict $s.podAnnotations) | toYaml | nindent 8 }}
    spec:
      serviceAccountName: {{ quote $h.names.account }}
      {{- /* An issuer's settings may name the files of the account. */}}
      {{- if not (or $h.isHyperfleet (contains "/kubernetes.io/serviceaccount/" (toJson $h.file))) }}
      automountServiceAccountToken: false
      {{- end }}
      {{- with $h.terminationGracePeriodSeconds }}
      terminationGracePeriodSeconds: {{ int . }}
      {{- end }}
      {{- include "halo.pod.security" $h | nindent 6 }}
      {{- include "halo.pod.placement" $part | trim | nindent 6 }}
      {{- with include "halo.server.initContainers" $h | trim }}
      initContainers: {{- nindent 8 . }}
      {{- end }}
      containers:
        {{- include "halo.container" (list $h $h.names.container $h.halo.image $s.resources) | nindent 8 }}
          workingDir: /app
          args:
            - serve
            {{- include "halo.arguments" (list (include "halo.server.flags" $h) $s.args) | trim | nindent 12 }}
          {{- include "halo.env" (list (include "halo.server.env" $h) $s.extraEnv) | nindent 10 }}
          ports:
            - {name: http, containerPort: {{ int $s.port }}, protocol: TCP}
            {{- with $h.ports.health }}
            - {name: health, containerPort: {{ int . }}, protocol: TCP}
            {{- end }}
            {{- if $s.metrics.enabled }}
            - {name: metrics, containerPort: {{ int $s.metrics.port }}, protocol: TCP}
            {{- end }}
          {{- $readiness := $h.isHyperfleet | ternary (list 5 3) (list 10 2) }}
          {{- include "halo.probes" (concat (list (replace "server" "http" $probed) $isTLS) $readiness (list $h.halo.readinessPath)) | nindent 10 }}
          {{- include "halo.fields" (list $h "lifecycle") | nindent 10 }}
          volumeMounts: {{- include "halo.server.mounts" $h | nindent 12 }}
        {{- if $h.hasPolicy }}
        {{- include "halo.gitSync" (list $h false) | nindent 8 }}
        {{- end }}
        {{- with $s.sidecars }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      volumes: {{- include "halo.server.volumes" $h | nindent 8 }}
{{- end }}
