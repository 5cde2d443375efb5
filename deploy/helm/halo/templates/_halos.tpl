{{/*
The settings that Halos' chart has gained since its release 0.4.0. Each keeps its meaning, or is
refused by name. Where Halo has a key of its own for the same thing, and that key is set, it wins.
*/}}

{{/*
(list SETTINGS DURATIONS) gives Halos' settings to the keys that the templates read. It sets
`unusable` to the refusals that it finds, and `replaced` to the keys over which Halo's own have won.
*/}}
{{- define "halo.adoptHalos" -}}
  {{- $h := first . -}}
  {{- $_ := set $h "unusable" list -}}
  {{- $_ = set $h "replaced" list -}}
  {{- range $key, $rule := last . -}}{{- include "halo.adoptDuration" (list $h $key $rule) -}}{{- end -}}
  {{- include "halo.adoptAuditKey" $h -}}
  {{- if not $h.isHyperfleet -}}{{- include "halo.adoptImages" $h -}}{{- end -}}
  {{- if $h.hasClone -}}{{- include "halo.adoptForge" $h -}}{{- end -}}
  {{- if $h.server.controller.enabled -}}{{- include "halo.adoptEvents" $h -}}{{- end -}}
{{- end -}}

{{/* (list SETTINGS KEY RULE) */}}
{{- define "halo.adoptDuration" -}}
  {{- $h := first . -}}{{- $key := index . 1 -}}{{- $rule := last . -}}
  {{- $from := dict -}}{{- $to := dict -}}
  {{- include "halo.locate" (list $h $key $from) -}}
  {{- include "halo.locate" (list $h (default $key $rule.own) $to) -}}
  {{- $value := get $from.map $from.key | include "halo.text" -}}
  {{- $_ := unset $from.map $from.key -}}
  {{- if and $value (not (include "halo.lasts" (list $value $rule.default))) -}}
    {{- $seconds := include "halo.seconds" $value | int -}}
    {{- $isTooLong := and $rule.most (gt $seconds (include "halo.seconds" $rule.most | int)) -}}
    {{- if get $to.map $to.key -}}
      {{- include "halo.push" (list $h "replaced" $key) -}}
    {{- else if and $rule.takesZero (include "halo.lasts" (list $value "0")) -}}
      {{- $_ = set $to.map $to.key "0" -}}
    {{- else if or $isTooLong (lt $seconds (include "halo.seconds" $rule.least | int)) -}}
      {{- $range := empty $rule.most | ternary (print "at least " $rule.least) (print $rule.least " to " $rule.most) -}}
      {{- include "halo.push" (list $h "unusable" (printf "%s must be a duration of %s, in hours, minutes or seconds" $key $range)) -}}
    {{- else -}}
      {{- $_ = set $to.map $to.key $value -}}
    {{- end -}}
  {{- end -}}
{{- end -}}

{{/* A site that has chosen its own images of Halos must choose Halo's too. */}}
{{- define "halo.adoptImages" -}}
  {{- $own := .halo.image -}}
  {{- $isNamed := or $own.registry $own.tag $own.digest (ne $own.repository "halo") .global.imageRegistry -}}
  {{- $images := dict "image" (pick .image "registry") "server.image" .server.image "shadow.image" .shadow.image
        "server.controller.policyRepo.image" .server.controller.policyRepo.image -}}
  {{- range $key, $image := $images -}}
    {{- $chosen := without (values (default dict $image) | compact) "ghcr.io" "dshakes/halo-server" "dshakes/halo-shadow" -}}
    {{- if and $chosen (not $isNamed) -}}
      {{- include "halo.push" (list $ "unusable" (print $key " names an image of Halos, which this chart does not run: name Halo's image in halo.image")) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}

{{/* Sets `auditKeyFile`, if the values name a file that the user mounts. */}}
{{- define "halo.adoptAuditKey" -}}
  {{- $path := include "halo.text" .server.auditSigning.keyURI | trimPrefix "file://" -}}
  {{- if and $path (or .halo.auditSigningKey.existingSecret (include "halo.isPassed" (list .server "audit-signing-key-file"))) -}}
    {{- include "halo.push" (list . "replaced" "server.auditSigning.keyURI") -}}
  {{- else if contains "://" $path -}}
    {{- include "halo.push" (list . "unusable" "server.auditSigning.keyURI must begin with file://, because Halo uses no KMS and no outside signer: put an Ed25519 key into the Secret of halo.auditSigningKey.existingSecret") -}}
  {{- else -}}
    {{- $_ := set . "auditKeyFile" $path -}}
  {{- end -}}
{{- end -}}

{{/* Both servers run the program gh, unless they are told to call a forge's API with a token. */}}
{{- define "halo.adoptForge" -}}
  {{- $at := "server.controller.policyRepo" -}}
  {{- $repo := .server.controller.policyRepo -}}
  {{- $kind := include "halo.text" $repo.forge -}}
  {{- $hasToken := or ($repo.gitlabToken).existingSecret (include "halo.isPassed" (list .server "gitlab-token")) -}}
  {{- $isOnGitLab := regexMatch `(?i)^([a-z+]+://)?([^/@]*@)?[^/:@]*gitlab[^/:@]*[/:]` (toString .policy.gitSync.repo) -}}
  {{- if and (not $kind) $hasToken $isOnGitLab -}}{{- $kind = "gitlab" -}}{{- end -}}
  {{- $tokenKey := get (dict "github" "ghToken" "gitlab" "gitlabToken") $kind -}}
  {{- $token := default dict (get $repo $tokenKey) -}}
  {{- /* Halos takes the address of the API, and Halo that of the forge. */ -}}
  {{- $api := include "halo.text" $repo.forgeBaseURL | trimSuffix "/" -}}
  {{- $site := regexReplaceAll `^(https://)api\.(github\.com|[^/]+\.ghe\.com)$|/api/v[34]$` $api "${1}${2}" -}}
  {{- if has $kind (list "" "gh") -}}
  {{- else if .halo.forge.existingSecret -}}
    {{- include "halo.push" (list . "replaced" (print $at ".forge")) -}}
  {{- else if not $tokenKey -}}
    {{- include "halo.push" (list . "unusable" (print $at ".forge must be gh, github or gitlab; halo.forge takes other forges")) -}}
  {{- else -}}
    {{- if not $token.existingSecret -}}
      {{- include "halo.push" (list . "unusable" (printf "%s.forge %s needs its token in a Secret: set %s.%s.existingSecret" $at $kind $at $tokenKey)) -}}
    {{- end -}}
    {{- if and $api (eq $api $site) -}}
      {{- include "halo.push" (list . "unusable" (print $at ".forgeBaseURL must end in /api/v3 or /api/v4; otherwise describe the forge in halo.forge")) -}}
    {{- end -}}
    {{- $_ := set .halo "forge" (dict "kind" $kind "url" $site "existingSecret" $token.existingSecret "key" (default "token" $token.key)) -}}
  {{- end -}}
{{- end -}}

{{/* Halo's default topic, verdicts, is what Halos calls all. */}}
{{- define "halo.adoptEvents" -}}
  {{- range $name := list "slack" "webhook" -}}
    {{- $channel := default dict (get $.server.controller.notify $name) -}}
    {{- $key := printf "server.controller.notify.%s.events" $name -}}
    {{- if and $channel.existingSecret (ne (default "all" $channel.events | toString) "all") -}}
      {{- if get $.halo.notifyEvents $name -}}
        {{- include "halo.push" (list $ "replaced" $key) -}}
      {{- else -}}
        {{- include "halo.push" (list $ "unusable" (printf "%s chooses among the controller's events, but Halo sends all of them or none: choose topics in halo.notifyEvents.%s, such as [verdicts]" $key $name)) -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}

{{/* A key that only tunes a feature passes while that feature is off, because it does nothing in Halos either. */}}
{{- define "halo.refusals.halos" -}}
  {{- $s := .server -}}
  {{- range .unusable }}
{{ . }}
  {{- end }}
  {{- if ($s.saml).existingSecret }}
server.saml.existingSecret turns on SAML, which Halo lacks: let people log in with OIDC, and set it to ""
  {{- end }}
  {{- range $key, $off := dict "enabled" "false" "existingSecret" `""` }}
    {{- if get (default dict $s.breakGlass) $key }}
server.breakGlass.{{ $key }} sets up a break-glass login, which Halo lacks: keep an operator's token in halo.adminTokens instead, and set it to {{ $off }}
    {{- end }}
  {{- end }}
  {{- if ($s.oidc).entraGraphURL }}
server.oidc.entraGraphURL cannot be obeyed, because Halo does not ask Microsoft Graph for groups: provide them in the token or with SCIM, and set it to ""
  {{- end }}
  {{- if ($s.auditSigning.previousPublicKeys).existingSecret }}
server.auditSigning.previousPublicKeys.existingSecret has no use in Halo's server: give the old keys to `halo audit verify --public-key-file`, and set it to ""
  {{- end }}
  {{- if ne (default 0 $s.auditSigning.enableAtHead | toString) "0" }}
server.auditSigning.enableAtHead has no use, because Halo begins to sign at any head: set it to 0
  {{- end }}
  {{- range $key, $name := dict "teams" "Teams" "pagerduty" "PagerDuty" }}
    {{- if and $s.controller.enabled (default dict (get $s.controller.notify $key)).existingSecret }}
server.controller.notify.{{ $key }}.existingSecret turns on notifications to {{ $name }}, which Halo lacks: use the channel slack or webhook, and set it to ""
    {{- end }}
  {{- end }}
{{- end -}}
