{{- $h := include "halo.settings" . | fromJson }}
{{- if and $h.server.enabled $h.server.database.migrateJob.enabled }}
{{- $hook := include "halo.job.hook" (list 0 "before-hook-creation,hook-succeeded") | fromYaml }}
{{- $storage := include "halo.job.storage" $h | fromYaml }}
apiVersion: batch/v1
kind: Job
{{ include "halo.metadata" (list $h $h.names.migrate "migrate" $hook) }}
spec:
  activeDeadlineSeconds: 600
  backoffLimit: 3
  template:
    metadata:
      labels: {{- include "halo.selector" (list $h "migrate") | nindent 8 }}
    spec:
      restartPolicy: Never
      {{- /* The first installation creates the chart's account only after its hooks. */}}
      {{- if or .Release.IsUpgrade (not $h.serviceAccount.create) }}
      serviceAccountName: {{ quote $h.names.account }}
      {{- end }}
      automountServiceAccountToken: false
      {{- include "halo.pod.security" $h | nindent 6 }}
      {{- include "halo.fields" (list $h.server "nodeSelector" "tolerations") | nindent 6 }}
      {{- with $h.server.nativeSidecars }}
      initContainers: {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        {{- include "halo.container" (list $h "migrate" $h.halo.image $h.server.resources) | nindent 8 }}
          {{- $env := "" }}
          {{- if and (include "halo.newStore.isAllowed" $h) (not (include "halo.seesCluster" $h)) }}
          {{- $env = include "halo.newStore.env" (list $h $h.names.installed) }}
          {{- include "halo.script" (list $h "new-store.sh" "migrate") | nindent 10 }}
          {{- else }}
          args:
            - migrate
          {{- end }}
            {{- include "halo.arguments" (list (include "halo.job.flags" $h) list) | trim | nindent 12 }}
          {{- if not (include "halo.job.url" $h | fromYaml) }}
          {{- $env = print $env (include "halo.database.env" $h.partsSecret) }}
          {{- end }}
          {{- with $env }}
          env: {{- trim . | nindent 12 }}
          {{- end }}
          volumeMounts: {{- toYaml $storage.mounts | nindent 12 }}
      volumes: {{- toYaml $storage.volumes | nindent 8 }}
{{- end }}
