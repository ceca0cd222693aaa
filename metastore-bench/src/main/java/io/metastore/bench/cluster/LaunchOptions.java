package io.metastore.bench.cluster;

import java.nio.file.Path;

/**
 * Options for starting and calling servers.
 *
 * @param workDir a directory on the disk to measure; server data in it is removed at the end
 * @param quotaBytes the backend quota of each server
 * @param connections the connection count for {@link ServerLauncher#loads}
 */
public record LaunchOptions(Path workDir, long quotaBytes, int connections) {}
