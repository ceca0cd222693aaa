module example {
    requires metastore.embedded;
}
