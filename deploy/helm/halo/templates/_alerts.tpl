{{/* (list SETTINGS GROUP ALERT) names the part whose metrics an alert reads; empty if it does not apply. */}}
{{- define "halo.alert.part" -}}
  {{- $h := first . -}}{{- $name := last . -}}
  {{- $isOff := or (has $name (default list $h.monitoring.prometheusRule.disabledAlerts))
        (and (hasPrefix "HaloController" $name) (not $h.server.controller.enabled))
        (and (eq (index . 1) "hyperfleet") (not (or $h.isHyperfleet $h.file.entities $h.config.existingConfigMap))) -}}
  {{- if not $isOff -}}{{- hasPrefix "HaloShadow" $name | ternary "shadow" "server" -}}{{- end -}}
{{- end -}}

{{/*
(list SETTINGS PART) gives the matchers of one part's series. A ServiceMonitor calls the job after the
Service, and a PodMonitoring after itself. Any other scraper may call it anything.
*/}}
{{- define "halo.alert.matchers" -}}
  {{- $h := first . -}}{{- $part := last . -}}
  {{- $jobs := list (and $h.serviceMonitor.enabled $part.service) (and $h.monitoring.podMonitoring.enabled $part.name) -}}
  {{- printf "job=~%q,namespace=%q" (compact $jobs | uniq | join "|" | default ".+") $h.release.namespace -}}
{{- end -}}

{{/* (list SETTINGS PART RULE) applies the user's values to a rule of monitoring/alerts.yaml. */}}
{{- define "halo.alert.adapt" -}}
  {{- $h := first . -}}{{- $rule := last . -}}
  {{- $values := $h.monitoring.prometheusRule -}}
  {{- $tuned := dict "HyperFleetResourceReconciliationStuckWarning" $values.rules.reconciliationStuck
        "HyperFleetResourceReconciliationStuckCritical" $values.rules.reconciliationTimeout -}}
  {{- $own := default dict (get $tuned $rule.alert) -}}
  {{- $expression := replace `job=~".+"` (include "halo.alert.matchers" (initial .)) $rule.expr -}}
  {{- with $own.durationSeconds -}}
    {{- $expression = regexReplaceAllLiteral `[^ ]+$` $expression (float64 . | toJson) -}}
  {{- end -}}
  {{- $url := list (trimSuffix "/" (default "" $h.halo.runbookBaseURL)) $rule.annotations.runbook_url | compact | join "/" -}}
  {{- $_ := set $rule "expr" $expression -}}
  {{- $_ = set $rule "for" (default $rule.for $own.for) -}}
  {{- $_ = set $rule "labels" (merge $rule.labels (default dict $values.additionalRuleLabels)) -}}
  {{- $_ = set $rule.annotations "runbook_url" (default $url $own.runbookUrl) -}}
{{- end -}}

{{/* (list SETTINGS ROOT). The chart hyperfleet-api never asked whether the cluster knows the kind. */}}
{{- define "halo.alert.isServed" -}}
  {{- $h := first . -}}
  {{- if or $h.isHyperfleet $h.monitoring.prometheusRule.skipCapabilityCheck
        ((last .).Capabilities.APIVersions.Has "monitoring.coreos.com/v1/PrometheusRule") -}}true{{- end -}}
{{- end -}}
