package io.metastore.storage.engine;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Names a directory for RocksDB. Its JNI binding passes paths as modified UTF-8, which garbles characters above U+FFFF, so
 * such a path is reached through a symlink in a private temporary directory.
 */
final class NativePath {
    private static final Map<Path, Path> LINKS = new ConcurrentHashMap<>();

    private NativePath() {}

    static String of(Path path) {
        Path rest = Path.of("");
        for (Path prefix = path; prefix != null && prefix.getFileName() != null; prefix = prefix.getParent()) {
            Path name = prefix.getFileName();
            if (name.toString().codePoints().anyMatch(Character::isSupplementaryCodePoint)) {
                return LINKS.computeIfAbsent(prefix.toAbsolutePath(), NativePath::link)
                        .resolve(rest)
                        .toString();
            }
            rest = name.resolve(rest);
        }
        return path.toString();
    }

    private static Path link(Path target) {
        try {
            Path directory = Files.createTempDirectory("metastore-path-");
            directory.toFile().deleteOnExit();
            Path link = Files.createSymbolicLink(directory.resolve("link"), target);
            link.toFile().deleteOnExit();
            return link;
        } catch (IOException failure) {
            throw new EngineException(
                    "RocksDB needs a symlink to open " + target
                            + ": make the temporary directory writable, or use a path without characters above U+FFFF",
                    failure);
        }
    }
}
