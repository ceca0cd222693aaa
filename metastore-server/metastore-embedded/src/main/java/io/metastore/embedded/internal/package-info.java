/**
 * Implementation classes. They are not API and can change in any release. The clients here combine these packages, each of which
 * uses only those before it: work, calls, keys, watches, leases, locks and transactions. The package queue uses the clients' session.
 */
@NullMarked
package io.metastore.embedded.internal;

import org.jspecify.annotations.NullMarked;
