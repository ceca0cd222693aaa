{{- if .Values.monitoring.enabled }}
{{- $job := printf "metastore/%s/%s" .Release.Namespace (include "metastore.name" $) -}}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "metastore.name" $ | quote }}
  labels: {{ toJson .Values.monitoring.labels }}
spec:
  selector:
    matchLabels: {app: {{ include "metastore.name" $ | quote }}}
  podMetricsEndpoints:
    - port: metrics
      interval: 15s
      relabelings:
        - {targetLabel: job, replacement: {{ $job }}}
        - {targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "metastore.name" $ | quote }}
  labels: {{ toJson .Values.monitoring.labels }}
spec:
  {{- /* Each release alerts on its own job only. */}}
  {{- $rules := .Files.Get "alerts.yml" | replace `job=~".*metastore.*"` (printf "job=%q" $job) | fromYaml }}
  {{- range $rules.groups }}
    {{- range .rules }}
      {{- $section := regexFind "#.*" .annotations.runbook_url }}
      {{- $_ := set .annotations "runbook_url" (print $.Values.monitoring.runbookUrl $section) }}
    {{- end }}
  {{- end }}
  {{- toYaml $rules | nindent 2 }}
{{- end }}
