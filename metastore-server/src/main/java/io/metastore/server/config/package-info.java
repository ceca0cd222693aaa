/** Parses flags, environment variables and configuration files into a validated {@code ServerConfig}. */
@NullMarked
package io.metastore.server.config;

import org.jspecify.annotations.NullMarked;
