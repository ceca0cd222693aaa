package io.metastore.server.internal.services.gateway;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Tokenizes a value that {@link JsonScanner} has accepted. It also rejects invalid Unicode, as Go's
 * protobuf does but Go's JSON parser does not (Go: protobuf/internal/encoding/json).
 */
final class JsonTokens {
    /** The type of a token. Colons and commas are skipped, because the scanner has validated them. */
    enum Kind {
        OBJECT,
        OBJECT_END,
        ARRAY,
        ARRAY_END,
        STRING,
        NUMBER,
        TRUE,
        FALSE,
        NULL
    }

    private static final int ESCAPE_BYTES = 6;

    /** A longer name is unknown, a longer number is invalid, and an error quotes no more. */
    private static final int MAX_TEXT_BYTES = 4096;

    private final byte[] source;
    private final int from;
    private final int to;
    private int at;
    // The token that was read last.
    private Kind kind = Kind.NULL;
    private int tokenFrom;
    private int tokenTo;
    private boolean escaped;

    JsonTokens(JsonValues.Value value) {
        source = value.bytes();
        from = value.from();
        to = value.to();
        at = from;
    }

    /** Reads the next token. */
    Kind next() throws JsonException {
        skipSpace();
        tokenFrom = at;
        kind = peekKind();
        switch (kind) {
            case OBJECT, OBJECT_END, ARRAY, ARRAY_END -> at++;
            case STRING -> at = walkString(null);
            case TRUE, NULL -> at += 4;
            case FALSE -> at += 5;
            case NUMBER -> {
                while (at < to && isInNumber(source[at])) {
                    at++;
                }
            }
        }
        tokenTo = at;
        return kind;
    }

    /** Returns the type of the next token without consuming it. */
    Kind peek() {
        skipSpace();
        return peekKind();
    }

    /** Skips a value of any type. Only the scanner limits its depth. */
    void skipValue() throws JsonException {
        int depth = 0;
        do {
            switch (next()) {
                case OBJECT, ARRAY -> depth++;
                case OBJECT_END, ARRAY_END -> depth--;
                default -> {} // the depth is unchanged
            }
        } while (depth > 0);
    }

    /** The string that was read last, as a name or a number; empty if it is too long for one. */
    String text() throws JsonException {
        if (tokenTo - tokenFrom > MAX_TEXT_BYTES) {
            return "";
        }
        return StandardCharsets.UTF_8.decode(content()).toString();
    }

    /** The string that was read last, in UTF-8. It shares the body's array unless it has escapes. */
    ByteBuffer content() throws JsonException {
        int length = tokenTo - tokenFrom - 2;
        if (!escaped) {
            return ByteBuffer.wrap(source, tokenFrom + 1, length);
        }
        ByteBuffer content = ByteBuffer.allocate(length);
        walkString(content);
        return content.flip();
    }

    /** Returns the source text of the last token, or its beginning. */
    String raw() {
        int length = tokenTo - tokenFrom;
        String text = new String(source, tokenFrom, Math.min(length, MAX_TEXT_BYTES), StandardCharsets.UTF_8);
        return length > MAX_TEXT_BYTES ? text + "..." : text;
    }

    int position() {
        return tokenFrom;
    }

    /** Creates an error at a {@link #position}, in the format of Go's protobuf. */
    JsonException failure(int position, String description) {
        return new JsonException("proto: (line %s): %s".formatted(place(position), description));
    }

    /** Creates the error for an unexpected last token. */
    JsonException unexpected() {
        return syntax("unexpected token " + raw());
    }

    private JsonException syntax(String description) {
        return new JsonException("proto: syntax error (line %s): %s".formatted(place(tokenFrom), description));
    }

    private String place(int position) {
        int line = 1;
        int column = 1;
        for (int i = from; i < position; i++) {
            if (source[i] == '\n') {
                line++;
                column = 1;
            } else if ((source[i] & 0xc0) != 0x80) { // the first byte of a character
                column++;
            }
        }
        return line + ":" + column;
    }

    private void skipSpace() {
        while (JsonScanner.isSpace(source[at]) || source[at] == ',' || source[at] == ':') {
            at++;
        }
    }

    private Kind peekKind() {
        return switch (source[at]) {
            case '{' -> Kind.OBJECT;
            case '}' -> Kind.OBJECT_END;
            case '[' -> Kind.ARRAY;
            case ']' -> Kind.ARRAY_END;
            case '"' -> Kind.STRING;
            case 't' -> Kind.TRUE;
            case 'f' -> Kind.FALSE;
            case 'n' -> Kind.NULL;
            default -> Kind.NUMBER;
        };
    }

    private static boolean isInNumber(byte value) {
        return switch (value) {
            case '-', '+', '.', 'e', 'E' -> true;
            default -> value >= '0' && value <= '9';
        };
    }

    /** Validates the current string, copies its content if there is a target, and returns its exclusive end. */
    private int walkString(@Nullable ByteBuffer target) throws JsonException {
        escaped = false;
        int i = tokenFrom + 1;
        while (source[i] != '"') {
            if (source[i] == '\\') {
                escaped = true;
                i += unescape(i, target);
                continue;
            }
            int length = utf8Length(i);
            if (length == 0) {
                throw syntax("invalid UTF-8 in string");
            }
            if (target != null) {
                target.put(source, i, length);
            }
            i += length;
        }
        return i + 1;
    }

    /** Returns the character's length in bytes; 0 for an invalid or overlong encoding. */
    private int utf8Length(int at) {
        int first = source[at] & 0xff;
        if (first < 0x80) {
            return 1;
        }
        int length = first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : 2;
        if (first < 0xc2 || first > 0xf4 || at + length > to) {
            return 0;
        }
        int second = source[at + 1] & 0xff;
        int min = first == 0xe0 ? 0xa0 : first == 0xf0 ? 0x90 : 0x80;
        int max = first == 0xed ? 0x9f : first == 0xf4 ? 0x8f : 0xbf;
        if (second < min || second > max) {
            return 0;
        }
        for (int i = 2; i < length; i++) {
            if ((source[at + i] & 0xc0) != 0x80) {
                return 0;
            }
        }
        return length;
    }

    private int unescape(int at, @Nullable ByteBuffer target) throws JsonException {
        byte letter = source[at + 1];
        if (letter == 'u') {
            return unicode(at, target);
        }
        if (target != null) {
            int control = "bfnrt".indexOf(letter);
            target.put(control < 0 ? letter : (byte) "\b\f\n\r\t".charAt(control));
        }
        return 2;
    }

    private int unicode(int at, @Nullable ByteBuffer target) throws JsonException {
        int codePoint = hex(at + 2);
        int length = ESCAPE_BYTES;
        if (codePoint >= Character.MIN_SURROGATE && codePoint <= Character.MAX_SURROGATE) {
            int second = at + ESCAPE_BYTES;
            if (second + ESCAPE_BYTES > to) {
                throw new JsonException("proto: unexpected EOF");
            }
            char low = source[second] == '\\' && source[second + 1] == 'u' ? (char) hex(second + 2) : 0;
            if (!Character.isSurrogatePair((char) codePoint, low)) {
                throw syntax("invalid escape code %s in string"
                        .formatted(GoQuote.bytes(source, second, second + ESCAPE_BYTES)));
            }
            codePoint = Character.toCodePoint((char) codePoint, low);
            length += ESCAPE_BYTES;
        }
        if (target != null) {
            target.put(Character.toString(codePoint).getBytes(StandardCharsets.UTF_8));
        }
        return length;
    }

    private int hex(int at) {
        int value = 0;
        for (int i = at; i < at + 4; i++) {
            value = (value << 4) | Character.digit(source[i], 16);
        }
        return value;
    }
}
