{{- $h := include "halo.settings" . | fromJson }}
{{- $s := $h.shadow }}
{{- if $s.enabled }}
{{- $part := list $h $s "halo-shadow" }}
{{- $policy := include "halo.shadow.policy" $h | fromYaml }}
{{- $token := include "halo.secretVariable" (list "HALO_SHADOW_TOKEN" $s.token.existingSecret $s.token.key) }}
apiVersion: apps/v1
kind: Deployment
{{ include "halo.metadata" (list $h $h.names.shadow "halo-shadow") }}
spec:
  {{- include "halo.deployment.head" $part | nindent 2 }}
  template:
    metadata:
      labels: {{- include "halo.selector" (list $h "halo-shadow") | nindent 8 }}
      {{- with $s.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ quote $h.names.account }}
      automountServiceAccountToken: false
      {{- include "halo.pod.security" $h | nindent 6 }}
      {{- include "halo.pod.placement" $part | trim | nindent 6 }}
      {{- if $policy.isSynced }}
      initContainers: {{- include "halo.gitSync" (list $h true) | nindent 8 }}
      {{- end }}
      containers:
        {{- include "halo.container" (list $h "halo-shadow" $h.halo.image $s.resources) | nindent 8 }}
          command: [halo-shadow]
          args: {{- include "halo.arguments" (list (include "halo.shadow.flags" $h) $s.args) | trim | nindent 12 }}
          {{- include "halo.env" (list $token $s.extraEnv) | nindent 10 }}
          ports:
            - {name: http, containerPort: {{ int $s.port }}, protocol: TCP}
            {{- with include "halo.shadow.metricsPort" $h }}
            - {name: metrics, containerPort: {{ . }}, protocol: TCP}
            {{- end }}
          {{- include "halo.probes" (list "http" false 10 2 "/readyz") | nindent 10 }}
          # halo-shadow has no shutdown delay, and the Service needs time to drop the pod.
          lifecycle:
            preStop: {exec: {command: [sleep, "5"]}}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
            - {name: policy, mountPath: /policy, readOnly: true}
            {{- if $s.upstreamHeaders.existingSecret }}
            - {name: headers, mountPath: /etc/halo-shadow/headers, readOnly: true}
            {{- end }}
            {{- if $s.pairKey.existingSecret }}
            - {name: pairkey, mountPath: /etc/halo-shadow/pairkey, readOnly: true}
            {{- end }}
            {{- if $s.database.existingSecret }}
            - {name: db, mountPath: /etc/halo-shadow/db, readOnly: true}
            {{- end }}
        {{- if $policy.isSynced }}
        {{- include "halo.gitSync" (list $h false) | nindent 8 }}
        {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        - name: data
          {{- if $s.persistence.enabled }}
          persistentVolumeClaim:
            claimName: {{ default (print $h.names.shadow "-pairs") $s.persistence.existingClaim | quote }}
          {{- else }}
          emptyDir: {}
          {{- end }}
        {{- if $policy.isSynced }}
        {{- include "halo.git.volumes" $h | nindent 8 }}
        {{- else }}
        - name: policy
          configMap: {name: {{ quote $policy.configMap }}}
        {{- end }}
        {{- range $name, $source := dict "headers" $s.upstreamHeaders "pairkey" $s.pairKey }}
        {{- with $source.existingSecret }}
        - name: {{ $name }}
          secret: {secretName: {{ quote . }}, defaultMode: 0440}
        {{- end }}
        {{- end }}
        {{- with $s.database.existingSecret }}
        - name: db
          secret:
            secretName: {{ quote . }}
            defaultMode: 0440
            items: [{key: {{ quote $s.database.key }}, path: url}]
        {{- end }}
{{- end }}
