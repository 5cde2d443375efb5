{{- $h := include "halo.settings" . | fromJson }}
{{- range $runner := $h.runners }}
{{- $r := $runner.values }}
{{- $part := list $h $r $runner.component }}
{{- $selector := include "halo.selector" (list $h $runner.component) | fromYaml }}
{{- $files := include "halo.runner.files" $r | trim }}
{{- if not $r.serviceAccountName }}
---
{{- /* The server's account may have rights in the cloud, which a script must not get. */}}
apiVersion: v1
kind: ServiceAccount
{{ include "halo.metadata" (list $h $runner.name $runner.component) }}
{{- end }}
---
apiVersion: apps/v1
kind: Deployment
{{ include "halo.metadata" (list $h $runner.name $runner.component) }}
spec:
  {{- include "halo.deployment.head" $part | nindent 2 }}
  template:
    metadata:
      labels: {{- merge $selector (default dict $r.podLabels) | toYaml | nindent 8 }}
      {{- with $r.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ default $runner.name $r.serviceAccountName | quote }}
      {{- if not $r.serviceAccountName }}
      automountServiceAccountToken: false
      {{- end }}
      {{- /* The runner would take the port of a Service such as sealed-secrets for a secret. */}}
      enableServiceLinks: false
      {{- /* A request that is under way can take 15 s, and giving the lease up 10 s. */}}
      terminationGracePeriodSeconds: {{ add (int $r.gracePeriodSeconds) 30 }}
      {{- include "halo.pod.security" $h | nindent 6 }}
      {{- include "halo.pod.placement" $part | trim | nindent 6 }}
      containers:
        {{- include "halo.container" (list $h "runner" $r.image $r.resources) | nindent 8 }}
          command: [halo, adapter, run]
          args:
            - {{ include "halo.literal" $r.adapter }}
            - {{ print "--server=" $r.url | include "halo.literal" }}
            {{- include "halo.arguments" (list (include "halo.runner.flags" $runner) $r.args) | trim | nindent 12 }}
            - "--"
            {{- range $r.command }}
            - {{ include "halo.literal" . }}
            {{- end }}
          {{- include "halo.env" (list "- {name: HOME, value: /tmp}" $r.extraEnv) | nindent 10 }}
          ports:
            - {name: metrics, containerPort: {{ int $runner.metricsPort }}, protocol: TCP}
          {{- include "halo.probes" (list "metrics" false 5 3 "/readyz") | nindent 10 }}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            {{- if $files }}
            {{- /* The kubelet updates only a volume that is mounted whole. */}}
            - {name: halo-access, mountPath: /var/run/secrets/halo, readOnly: true}
            {{- end }}
            {{- with $r.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        {{- with $files }}
        - name: halo-access
          projected:
            defaultMode: 0440
            sources: {{- nindent 14 . }}
        {{- end }}
        {{- with $r.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}
