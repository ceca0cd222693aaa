package io.metastore.server.internal.net.dns;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Properties;
import javax.naming.Context;
import javax.naming.NameNotFoundException;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.directory.DirContext;
import javax.naming.directory.InitialDirContext;

/**
 * Blocking SRV and reverse lookups that behave like Go's resolver. JNDI ignores the search list, and {@link InetAddress}
 * returns only one name per address.
 *
 * <p>dnsjava 3.7.1 is no substitute: it returns one name per address, ends the search at a name that exists without SRV
 * records, and leaves a thread running after an embedded member closes.
 *
 * @param servers in JNDI syntax, such as {@code dns://10.0.0.1:53}
 * @param directory holds the files {@code hosts} and {@code resolv.conf}; either may be absent
 */
public record Resolver(String servers, Path directory) {
    public static final Resolver SYSTEM = new Resolver("dns:", Path.of("/etc"));

    /** Returns {@code host:port} for each SRV record of the first name in the search order that has any. */
    public List<String> serviceTargets(String service) throws NamingException {
        NamingException failure = null;
        for (String name : searchOrder(service)) {
            try {
                List<String> records = query(name, "SRV");
                if (!records.isEmpty()) {
                    // The fields are priority, weight, port and host.
                    return records.stream()
                            .map(record -> record.split(" ", -1))
                            .map(fields -> withoutRoot(fields[3]) + ":" + fields[2])
                            .toList();
                }
            } catch (NamingException failed) {
                failure = failed;
            }
        }
        if (failure != null) {
            throw failure;
        }
        return List.of();
    }

    /** Returns all names of an address in the hosts file or, if it has none there, all its PTR records. */
    public List<String> namesOf(InetAddress address) throws NamingException {
        List<String> local = lines("hosts").stream()
                .filter(words -> address.equals(NetUtil.createInetAddressFromIpAddressString(words.get(0))))
                .flatMap(words -> words.stream().skip(1))
                .toList();
        List<String> names = local.isEmpty() ? query(reverseName(address), "PTR") : local;
        return names.stream().map(Resolver::withoutRoot).toList();
    }

    private List<String> searchOrder(String name) {
        if (name.endsWith(".")) {
            return List.of(name);
        }
        List<String> domains = List.of();
        int ndots = 1;
        for (List<String> words : lines("resolv.conf")) {
            if (words.get(0).equals("search") || words.get(0).equals("domain")) {
                domains = words.subList(1, words.size());
            } else if (words.get(0).equals("options")) {
                ndots = words.stream()
                        .filter(option -> option.matches("ndots:\\d{1,2}"))
                        .map(option -> Integer.parseInt(option.substring("ndots:".length())))
                        .findFirst()
                        .orElse(ndots);
            }
        }
        List<String> names = new ArrayList<>();
        domains.forEach(domain -> names.add(name + "." + withoutRoot(domain)));
        names.add(name.chars().filter(c -> c == '.').count() >= ndots ? 0 : names.size(), name);
        return List.copyOf(names);
    }

    private static String reverseName(InetAddress address) {
        byte[] bytes = address.getAddress();
        boolean ipv4 = bytes.length == 4;
        StringBuilder name = new StringBuilder();
        for (int i = bytes.length - 1; i >= 0; i--) {
            int octet = Byte.toUnsignedInt(bytes[i]);
            name.append(ipv4 ? octet + "." : String.format(Locale.ROOT, "%x.%x.", octet & 0xf, octet >> 4));
        }
        return name + (ipv4 ? "in-addr.arpa" : "ip6.arpa");
    }

    private static String withoutRoot(String name) {
        return name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
    }

    /** Returns the words of each line, without comments. As in Go, an unreadable file counts as empty. */
    private List<List<String>> lines(String file) {
        try {
            return Files.readAllLines(directory.resolve(file), ISO_8859_1).stream()
                    .map(line -> List.of(line.replaceFirst("[#;].*", "").strip().split("\\s+", -1)))
                    .filter(words -> words.size() > 1)
                    .toList();
        } catch (IOException unreadable) {
            return List.of();
        }
    }

    @SuppressWarnings("BanJNDI") // the DNS provider does not deserialize objects
    private List<String> query(String name, String type) throws NamingException {
        Properties environment = new Properties();
        environment.put(Context.INITIAL_CONTEXT_FACTORY, "com.sun.jndi.dns.DnsContextFactory");
        environment.put(Context.PROVIDER_URL, servers);
        DirContext dns = new InitialDirContext(environment);
        try {
            Attribute records = dns.getAttributes(name, new String[] {type}).get(type);
            return records == null
                    ? List.of()
                    : Collections.list(records.getAll()).stream()
                            .map(Object::toString)
                            .toList();
        } catch (NameNotFoundException unknown) {
            return List.of();
        } finally {
            dns.close();
        }
    }
}
