package io.metastore.bench.measure;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/** Sums the file sizes in a directory tree that a running server is changing. Hard links count once. */
public final class DirectorySize extends SimpleFileVisitor<Path> {
    private final Map<Object, Long> sizes = new HashMap<>();

    private DirectorySize() {}

    public static long of(Path directory) {
        DirectorySize visitor = new DirectorySize();
        try {
            Files.walkFileTree(directory.toRealPath(), visitor);
        } catch (IOException e) {
            throw new IllegalStateException("cannot measure " + directory + ": " + e, e);
        }
        return visitor.sizes.values().stream().mapToLong(Long::longValue).sum();
    }

    @Override
    public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
        sizes.put(Objects.requireNonNullElse(attributes.fileKey(), file), attributes.size());
        return FileVisitResult.CONTINUE;
    }

    @Override
    public FileVisitResult visitFileFailed(Path file, IOException failure) throws IOException {
        if (failure instanceof NoSuchFileException) {
            return FileVisitResult.CONTINUE;
        }
        throw failure;
    }
}
