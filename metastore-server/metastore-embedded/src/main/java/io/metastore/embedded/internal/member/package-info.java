/** Runs a member inside the application, and routes the in-process client to it. */
@NullMarked
package io.metastore.embedded.internal.member;

import org.jspecify.annotations.NullMarked;
