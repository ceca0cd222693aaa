apiVersion: v2
name: metastore
description: MetaStore, an etcd v3 server
version: 0.0.0-dev
appVersion: 0.0.0-dev
kubeVersion: ">=1.27.0-0"
