module example {
    requires metastore.embedded;
    // An automatic module cannot declare what it needs.
    requires java.management;
    requires java.naming;
    requires jdk.unsupported;
    requires org.slf4j;
}
