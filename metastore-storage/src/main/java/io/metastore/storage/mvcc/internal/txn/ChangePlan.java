package io.metastore.storage.mvcc.internal.txn;

import io.metastore.storage.mvcc.Revision;
import java.util.List;

/** All changes of a key range from one main revision to another, both inclusive, in order. */
record ChangePlan(long from, long to, List<Revision> revisions) {}
