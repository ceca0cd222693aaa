package io.metastore.embedded.client;

/**
 * One member's view of itself and its cluster. IDs are unsigned; etcd's tools print them in hexadecimal.
 *
 * @param leaderId 0 if the member has no leader
 * @param version the etcd version that the member implements
 * @param sizeBytes the size that counts against the quota
 * @param sizeInUseBytes the size after a defragmentation
 * @param quotaBytes negative if there is no quota, and 0 for etcd before 3.6. An in-memory member reports the size that
 *     fits in its memory budget, if that is less.
 */
public record MemberStatus(
        long clusterId,
        long memberId,
        long leaderId,
        boolean learner,
        String version,
        long revision,
        long sizeBytes,
        long sizeInUseBytes,
        long quotaBytes) {}
