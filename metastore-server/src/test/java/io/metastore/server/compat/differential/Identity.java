package io.metastore.server.compat.differential;

/** A server's IDs and URLs. They differ between servers, so they are masked before responses are compared. */
record Identity(long clusterId, long memberId, String clientUrl, String peerUrl) {}
