package io.metastore.server.internal.services.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.internal.services.http.RawHttp.Response;
import java.io.IOException;

/**
 * A minimal WebSocket client on a {@link RawHttp}. It handles single-frame text messages and sends at most 125 bytes in
 * each.
 */
public final class RawWebSocket {
    private RawWebSocket() {}

    public static Response upgrade(RawHttp http, String path, String headers) throws IOException {
        http.sendRaw(("GET " + path + " HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                        + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n"
                        + headers + "\r\n\r\n")
                .getBytes(ISO_8859_1));
        Response upgrade = http.readHead("GET");
        assertThat(upgrade.status()).isEqualTo(101);
        return upgrade;
    }

    public static void sendFrame(RawHttp http, String text) throws IOException {
        byte[] bytes = text.getBytes(UTF_8);
        byte[] frame = new byte[bytes.length + 6];
        frame[0] = (byte) 0x81;
        frame[1] = (byte) (0x80 | bytes.length); // a one-byte length, followed by a zero mask
        System.arraycopy(bytes, 0, frame, 6, bytes.length);
        http.sendRaw(frame);
    }

    public static String readFrame(RawHttp http) throws IOException {
        assertThat(http.readRaw()).isEqualTo(0x81);
        int length = http.readRaw();
        if (length == 126) {
            length = http.readRaw() << 8 | http.readRaw();
        }
        byte[] text = new byte[length];
        for (int i = 0; i < length; i++) {
            text[i] = (byte) http.readRaw();
        }
        return new String(text, UTF_8);
    }
}
