/** Our own etcd client. It encodes and decodes protobuf in place on one event loop, so that it leaves the CPU to the
 * server when both share a machine. */
@NullMarked
package io.metastore.bench.client.own;

import org.jspecify.annotations.NullMarked;
