module metastore.io/ci/kubernetes-schema

go 1.27.0
