package io.metastore.server.config.value;

import java.time.Duration;

/**
 * The password and token configuration.
 * @param token the token type and its options, such as {@code simple} or {@code
 * jwt,sign-method=RS256,pub-key=…}
 * @param tokenTtl the idle time after which a simple token expires
 * @param bcryptCost the base-2 logarithm of the number of bcrypt rounds
 * @param unlocksStandby whether to disable auth on a standby where no user has the root role
 * @param rechecksWatches whether to cancel a watch when its user loses the permission
 */
public record AuthConfig(
        String token, Duration tokenTtl, int bcryptCost, boolean unlocksStandby, boolean rechecksWatches) {}
