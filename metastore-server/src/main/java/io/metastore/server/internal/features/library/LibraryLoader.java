package io.metastore.server.internal.features.library;

import java.io.IOException;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.CodeSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Loads an optional library together with the one package of ours that calls it. The distribution keeps such a library in
 * a subdirectory of {@code lib}, off the class path, because every start would otherwise open its jars.
 */
public final class LibraryLoader extends URLClassLoader {
    private static final Map<String, ClassLoader> BY_DIRECTORY = new HashMap<>();

    private final String ownPackage;

    private LibraryLoader(String directory, String ownPackage) throws IOException {
        super(directory, distributionJars(directory).toArray(URL[]::new), LibraryLoader.class.getClassLoader());
        this.ownPackage = ownPackage;
    }

    /**
     * Returns the loader from which to load our package, or null if the library is absent. The class path comes first.
     *
     * @param directory the library's subdirectory of {@code lib}
     * @param ownPackage the name of our package, with a final dot
     * @param resources one file from each jar that the package needs
     */
    public static synchronized @Nullable ClassLoader find(String directory, String ownPackage, List<String> resources)
            throws IOException {
        ClassLoader own = LibraryLoader.class.getClassLoader();
        if (hasAll(own, resources)) {
            return own;
        }
        ClassLoader loader = BY_DIRECTORY.get(directory);
        if (loader == null) {
            loader = new LibraryLoader(directory, ownPackage);
            if (!hasAll(loader, resources)) {
                return null;
            }
            BY_DIRECTORY.put(directory, loader);
        }
        return loader;
    }

    private static boolean hasAll(ClassLoader loader, List<String> resources) {
        return resources.stream().allMatch(name -> loader.getResource(name) != null);
    }

    private static List<URL> distributionJars(String directory) throws IOException {
        CodeSource server = LibraryLoader.class.getProtectionDomain().getCodeSource();
        if (server == null || !server.getLocation().getProtocol().equals("file")) {
            return List.of();
        }
        List<URL> jars = new ArrayList<>(List.of(server.getLocation()));
        try (DirectoryStream<Path> files =
                Files.newDirectoryStream(Path.of(server.getLocation().toURI()).resolveSibling(directory), "*.jar")) {
            for (Path jar : files) {
                jars.add(jar.toUri().toURL());
            }
            return List.copyOf(jars);
        } catch (NoSuchFileException | URISyntaxException notADistribution) {
            return List.of();
        }
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!name.startsWith(ownPackage)) {
            return super.loadClass(name, resolve);
        }
        synchronized (getClassLoadingLock(name)) {
            Class<?> loaded = findLoadedClass(name);
            return loaded == null ? findClass(name) : loaded;
        }
    }
}
