{{/* (list SETTINGS IS_ONCE) keeps /policy/current at the newest commit. */}}
{{- define "halo.gitSync" -}}
  {{- $h := first . -}}{{- $git := $h.policy.gitSync -}}
  {{- $image := merge (dict) $git.image (dict "registry" $h.image.registry) -}}
{{ include "halo.container" (list $h (last . | ternary "git-sync-init" "git-sync") $image $git.resources) }}
  args: {{- include "halo.arguments" (list (include "halo.gitSync.flags" .) list) | trim | nindent 4 }}
  env:
    - {name: HOME, value: /tmp}
  volumeMounts:
    - {name: policy, mountPath: /policy}
    - {name: tmp, mountPath: /tmp}
    {{- include "halo.git.mount" $h | nindent 4 }}
{{- end -}}

{{- define "halo.gitSync.flags" -}}
  {{- $git := (first .).policy.gitSync -}}
repo: {{ toJson $git.repo }}
ref: {{ toJson $git.ref }}
depth: {{ toJson $git.depth }}
root: /policy
link: current
{{- if last . }}
one-time: true
{{- else }}
period: {{ toJson $git.period }}
# A sidecar that exits while the git host is away would make every pod unready.
max-failures: -1
{{- end }}
{{- if eq $git.auth.type "ssh" }}
ssh-key-file: /etc/git-secret/ssh
ssh-known-hosts-file: /etc/git-secret/known_hosts
{{- else if eq $git.auth.type "token" }}
username: {{ toJson $git.auth.username }}
password-file: /etc/git-secret/password
{{- end }}
{{- end -}}

{{- define "halo.git.mount" -}}
{{- if ne .policy.gitSync.auth.type "none" -}}
- {name: git-secret, mountPath: /etc/git-secret, readOnly: true}
{{- end -}}
{{- end -}}

{{- define "halo.git.volumes" -}}
- {name: policy, emptyDir: {}}
{{- if ne .policy.gitSync.auth.type "none" }}
- name: git-secret
  secret: {secretName: {{ quote .policy.gitSync.auth.existingSecret }}, defaultMode: 0440}
{{- end }}
{{- end -}}

{{/* The console and the controller open pull requests from one clone, so they must agree on it. */}}
{{- define "halo.clone" -}}
  {{- $repo := .server.controller.policyRepo -}}
  {{- $portal := empty .server.proposals.enabled | ternary dict (default dict .server.portal) -}}
directory: /policy-writer/repo
subdir: {{ coalesce $portal.policySubdir $repo.subdir .server.policySubdir | include "halo.text" | trimAll "/" | quote }}
base: {{ coalesce $portal.policyBase $repo.base "main" | include "halo.text" | quote }}
{{- end -}}

{{- define "halo.clone.container" -}}
  {{- $clone := include "halo.clone" . | fromYaml -}}
{{ include "halo.container" (list . "git-clone-writer" .halo.image .policy.gitSync.resources) }}
  {{- include "halo.script" (list . "clone.sh" .policy.gitSync.repo $clone.base $clone.directory) | nindent 2 }}
  env: {{- include "halo.clone.env" . | nindent 4 }}
  volumeMounts:
    - {name: tmp, mountPath: /tmp}
    {{- include "halo.clone.mounts" . | nindent 4 }}
{{- end -}}

{{- define "halo.clone.asksPassword" -}}
  {{- if and .hasClone (eq .policy.gitSync.auth.type "token") -}}true{{- end -}}
{{- end -}}

{{- define "halo.clone.env" -}}
  {{- $auth := .policy.gitSync.auth -}}
  {{- $token := .server.controller.policyRepo.ghToken -}}
- {name: HOME, value: /tmp}
- {name: GIT_TERMINAL_PROMPT, value: "0"}
{{- if $token.existingSecret }}
{{ include "halo.secretVariable" (list "GH_TOKEN" $token.existingSecret $token.key) }}
{{- end }}
{{- if eq $auth.type "ssh" }}
- name: GIT_SSH_COMMAND
  value: ssh -o BatchMode=yes -o IdentitiesOnly=yes -o IdentityFile=/etc/git-secret/ssh -o UserKnownHostsFile=/etc/git-secret/known_hosts
{{- else if eq $auth.type "token" }}
- {name: GIT_ASKPASS, value: /etc/halos-git/askpass.sh}
- {name: GIT_USERNAME, value: {{ include "halo.literal" $auth.username }}}
{{- else if $token.existingSecret }}
- {name: GIT_CONFIG_COUNT, value: "1"}
- {name: GIT_CONFIG_KEY_0, value: credential.helper}
- {name: GIT_CONFIG_VALUE_0, value: "!gh auth git-credential"}
{{- end }}
{{- end -}}

{{- define "halo.clone.mounts" -}}
- {name: policy-writer, mountPath: /policy-writer}
{{ include "halo.git.mount" . }}
{{- if include "halo.clone.asksPassword" . }}
- {name: git-askpass, mountPath: /etc/halos-git, readOnly: true}
{{- end }}
{{- end -}}

{{- define "halo.clone.volumes" -}}
- {name: policy-writer, emptyDir: {}}
{{- if include "halo.clone.asksPassword" . }}
- name: git-askpass
  configMap: {name: {{ quote .names.control }}, defaultMode: 0555}
{{- end }}
{{- end -}}
