package io.metastore.bench.cluster;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;

/** The loopback client and peer ports of a member. They stay the same across restarts. */
public record Ports(int client, int peer) {

    public String peerUrl() {
        return "http://127.0.0.1:" + peer;
    }

    public static Ports free() throws IOException {
        try (ServerSocket first = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                ServerSocket second = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return new Ports(first.getLocalPort(), second.getLocalPort());
        }
    }
}
