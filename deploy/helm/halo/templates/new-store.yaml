{{- /*
The job that creates the store, and the mark after which new-store.sh creates none.

Helm leaves the job out of later revisions, and sets the mark before it rolls back to this one. That
mark outlives the release, so its name is random. Argo CD runs the job in each sync, and sets the
mark after the first sync that succeeds.
*/}}
{{- $h := include "halo.settings" . | fromJson }}
{{- $s := $h.server }}
{{- $creator := include "halo.newStore.creator" $h }}
{{- $seesCluster := include "halo.seesCluster" $h }}
{{- $mark := $h.names.installed }}
{{- $marks := dict }}
{{- if and $creator (not $seesCluster) }}
  {{- /* With hook-failed, Argo CD would delete the mark whenever any part of a sync fails. */}}
  {{- $after := dict "helm.sh/hook" "post-install,post-upgrade" "helm.sh/hook-delete-policy" "before-hook-creation" }}
  {{- if eq $creator "new-store" }}
    {{- $_ := set $after "argocd.argoproj.io/hook" "PostSync" }}
  {{- end }}
  {{- /* Only a tool that knows no hooks creates the second one. It sets the mark too early. */}}
  {{- $marks = dict $mark $after $h.names.ignoresHooks (dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "hook-succeeded") }}
{{- else if eq $creator "new-store" }}
  {{- $mark = print $mark "-" (randAlpha 8 | lower) }}
  {{- $marks = dict $mark (dict "helm.sh/hook" "pre-rollback") }}
{{- end }}
{{- range $name, $annotations := $marks }}
---
apiVersion: v1
kind: ConfigMap
{{ include "halo.metadata" (list $h $name "new-store" (dict "annotations" $annotations)) }}
data: {mark: "true"}
{{- end }}
{{- if eq $creator "new-store" }}
{{- $hook := dict "argocd.argoproj.io/hook" "Sync" "argocd.argoproj.io/hook-delete-policy" "BeforeHookCreation" }}
{{- $name := printf "%s-new-store-%d" (trunc 46 $h.names.full | trimSuffix "-") .Release.Revision }}
{{- $contents := include "halo.newStore.contents" (list $h $mark (semverCompare ">=1.29.0-0" .Capabilities.KubeVersion.Version)) }}
{{- $placement := pick $s "nodeSelector" "tolerations" }}
{{- if and (contains "persistentVolumeClaim:" $contents) (or $s.autoscaling.enabled (int $s.replicas)) }}
  {{- /* Only one node can have the volume. */}}
  {{- $servers := dict "matchLabels" (include "halo.selector" (list $h $h.names.component) | fromYaml) }}
  {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $servers }}
  {{- $_ := set $placement "affinity" (dict "podAffinity" (dict "requiredDuringSchedulingIgnoredDuringExecution" (list $term))) }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
{{ include "halo.metadata" (list $h $name "new-store" (dict "annotations" $hook)) }}
spec:
  # It waits for the database, and for whoever corrects a Secret.
  backoffLimit: 1000
  template:
    metadata:
      labels: {{- merge (include "halo.selector" (list $h "new-store") | fromYaml) (default dict $s.podLabels) | toYaml | nindent 8 }}
      {{- with $s.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      restartPolicy: OnFailure
      serviceAccountName: {{ quote $h.names.account }}
      {{- if not $h.isHyperfleet }}
      automountServiceAccountToken: false
      {{- end }}
      {{- include "halo.pod.security" $h | nindent 6 }}
      {{- include "halo.fields" (list $placement "nodeSelector" "tolerations" "affinity") | nindent 6 }}
      {{- nindent 6 $contents }}
{{- end }}
