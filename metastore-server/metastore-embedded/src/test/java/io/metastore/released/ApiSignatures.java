package io.metastore.released;

import com.google.common.reflect.ClassPath;
import com.google.common.reflect.TypeToken;
import io.metastore.server.MetaStoreServer;
import java.io.IOException;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Describes a Java type as a set of signatures that callers may rely on. A compatible change keeps them all. */
public final class ApiSignatures {
    private static final Pattern RELEASED =
            Pattern.compile("io\\.metastore\\.(api|raft|storage|testing|embedded|server\\.config)\\..*");
    private static final Pattern TEST_CLASS = Pattern.compile("/test-classes/io/|-tests\\.jar!/");
    private static final Pattern OWN_TYPE = Pattern.compile("io\\.metastore\\.[\\w.$]+");

    private ApiSignatures() {}

    /** Prints the lines to add to {@code released/api.txt.gz} at a release. */
    public static void main(String[] arguments) throws IOException, ClassNotFoundException {
        current().forEach(System.out::println);
    }

    /** Returns a line for each signature of each type on the class path that a release would promise. */
    static Set<String> current() throws IOException, ClassNotFoundException {
        Deque<String> pending = new ArrayDeque<>(List.of(MetaStoreServer.class.getName()));
        ClassPath.from(ApiSignatures.class.getClassLoader()).getAllClasses().stream()
                .filter(type -> RELEASED.matcher(type.getName()).matches())
                .filter(type -> !TEST_CLASS.matcher(type.url().toString()).find())
                .forEach(type -> pending.add(type.getName()));
        Set<String> seen = new HashSet<>();
        Set<String> lines = new TreeSet<>();
        while (!pending.isEmpty()) {
            String name = pending.remove();
            if (!name.contains(".internal.") && seen.add(name)) {
                // A program that names a nested type also names the type around it.
                pending.add(load(name).getNestHost().getName());
                for (String fact : of(load(name))) {
                    if (!fact.contains(".internal.")) {
                        lines.add(name + " " + fact);
                    }
                    OWN_TYPE.matcher(fact).results().forEach(type -> pending.add(type.group()));
                }
            }
        }
        return lines;
    }

    static Class<?> load(String name) throws ClassNotFoundException {
        return Class.forName(name, false, ApiSignatures.class.getClassLoader());
    }

    /** Returns the type's signatures, or none if other packages cannot access the type. */
    static Set<String> of(Class<?> type) {
        Set<String> facts = new TreeSet<>();
        if (!isAccessible(type)) {
            return facts;
        }
        facts.add(type.isInterface() ? "is an interface" : "is a class");
        if (!Modifier.isAbstract(type.getModifiers()) && !type.isEnum()) {
            facts.add("is concrete");
        }
        // protoc adds abstract methods to an OrBuilder interface with every new field.
        boolean extensible = !Modifier.isFinal(type.getModifiers())
                && !type.isSealed()
                && !type.getName().endsWith("OrBuilder");
        if (extensible) {
            facts.add("is extended by implementing " + requiredMethods(type));
        }
        Stream.of(type.getDeclaredClasses())
                .filter(ApiSignatures::isAccessible)
                .forEach(nested -> facts.add("contains " + nested.getName()));
        addMembers(facts, type.getDeclaredConstructors(), extensible);
        for (Class<?> owner : TypeToken.of(type).getTypes().rawTypes()) {
            if (owner != type && isAccessible(owner)) {
                facts.add("extends " + owner.getName());
            }
            if (OWN_TYPE.matcher(owner.getName()).matches()) {
                addMembers(facts, owner.getDeclaredFields(), extensible);
                addMembers(facts, owner.getDeclaredMethods(), extensible);
            }
        }
        return facts;
    }

    private static List<String> requiredMethods(Class<?> type) {
        return Stream.of(type.getMethods())
                .filter(method -> Modifier.isAbstract(method.getModifiers()) && method.getDefaultValue() == null)
                .map(Method::getName)
                .sorted()
                .toList();
    }

    private static void addMembers(Set<String> facts, Member[] members, boolean extensible) {
        for (Member member : members) {
            int modifiers = member.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED | Modifier.STATIC);
            if (!member.isSynthetic()
                    && (Modifier.isPublic(modifiers) || (extensible && Modifier.isProtected(modifiers)))) {
                facts.add(Modifier.toString(modifiers) + " " + signature(member));
            }
        }
    }

    private static String signature(Member member) {
        if (member instanceof Field field) {
            return field.getGenericType().getTypeName() + " " + field.getName();
        }
        Executable executable = (Executable) member;
        String name = member instanceof Method method
                ? method.getGenericReturnType().getTypeName() + " " + method.getName()
                : "new";
        String thrown = names(executable.getGenericExceptionTypes());
        return name + "(" + names(executable.getGenericParameterTypes()) + ")"
                + (thrown.isEmpty() ? "" : " throws " + thrown);
    }

    private static String names(Type[] types) {
        return String.join(", ", Arrays.stream(types).map(Type::getTypeName).toList());
    }

    private static boolean isAccessible(Class<?> type) {
        Class<?> outer = type.getEnclosingClass();
        return Modifier.isPublic(type.getModifiers()) && (outer == null || isAccessible(outer));
    }
}
