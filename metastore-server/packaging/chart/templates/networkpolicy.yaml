{{- if .Values.networkPolicy.enabled -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "metastore.name" $ | quote }}
spec:
  podSelector:
    matchLabels: {app: {{ include "metastore.name" $ | quote }}}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 2380}]
      from:
        - podSelector:
            matchLabels: {app: {{ include "metastore.name" $ | quote }}}
    - ports: [{port: 2379}]
      {{- if not .Values.tls.clientSecret }}
      from:
        - podSelector: {} # this namespace
        {{- range .Values.networkPolicy.extraClients }}
        - {{ toJson . }}
        {{- end }}
      {{- end }}
    - ports: [{port: 2381}] # only metrics and health checks
{{- end }}
