apiVersion: v1
kind: Service
metadata:
  name: {{ include "metastore.name" $ }}-peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true # members must find each other to become ready
  selector: {app: {{ include "metastore.name" $ | quote }}}
  ports:
    - {name: peer, port: 2380}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "metastore.name" $ | quote }}
spec:
  selector: {app: {{ include "metastore.name" $ | quote }}}
  ports:
    - {name: client, port: 2379}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "metastore.name" $ | quote }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: {{ include "metastore.name" $ | quote }}}
