package io.metastore.server.process;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds secrets that a member has exposed. Each finding is a human-readable line. */
final class Leaks {
    /** Matches secrets with a recognizable format: private keys, bcrypt hashes, JWTs and simple tokens. */
    private static final Pattern SECRET = Pattern.compile("PRIVATE KEY-----|\\$2[aby]\\$\\d\\d\\$[./A-Za-z0-9]{53}"
            + "|eyJ[\\w-]+\\.eyJ|(?<![\\w.])[A-Za-z]{16}\\.\\d+(?![\\w.])");

    private Leaks() {}

    static List<String> inLog(String log) {
        Matcher secrets = SECRET.matcher(log);
        return secrets.results()
                .map(found -> "in the log: " + log.substring(Math.max(0, found.start() - 80), found.end()))
                .toList();
    }

    /** Checks that only the owner can enter the directory, which makes the modes of its files irrelevant. */
    static List<String> byMode(Path dataDir) {
        try {
            String mode = PosixFilePermissions.toString(Files.getPosixFilePermissions(dataDir));
            return mode.endsWith("------") ? List.of() : List.of(dataDir + " is " + mode);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /** Returns the files that contain one of the words. No process may write to them during the scan. */
    static List<String> inFiles(Path directory, List<String> words) throws IOException {
        List<String> found = new ArrayList<>();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                String bytes = Files.readString(file, ISO_8859_1);
                words.stream().filter(bytes::contains).forEach(word -> found.add(word + " in " + file));
            }
        }
        return found;
    }
}
