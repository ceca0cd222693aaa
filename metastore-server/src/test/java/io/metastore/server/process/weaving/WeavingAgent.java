package io.metastore.server.process.weaving;

import java.io.IOException;
import java.io.InputStream;
import java.lang.instrument.ClassDefinition;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.util.ArrayList;
import java.util.List;

/**
 * In a member's process: puts the classes of a {@link WovenJar} in the place of the server's. It redefines them, as what a trained
 * JVM takes from its cache passes no transformer.
 */
public final class WeavingAgent {

    /** Before the name of a changed class in the jar, which is on the class path behind the server's. */
    static final String CHANGED = "changed/";

    private WeavingAgent() {}

    /** Called by the JVM before the server's main method, with the names of the classes between commas. */
    public static void premain(String types, Instrumentation instrumentation)
            throws IOException, ClassNotFoundException, UnmodifiableClassException {
        ClassLoader loader = ClassLoader.getSystemClassLoader();
        List<ClassDefinition> changed = new ArrayList<>();
        for (String type : types.split(",", -1)) {
            try (InputStream in = loader.getResourceAsStream(CHANGED + type)) {
                changed.add(new ClassDefinition(Class.forName(type, false, loader), in.readAllBytes()));
            }
        }
        instrumentation.redefineClasses(changed.toArray(new ClassDefinition[0]));
    }
}
