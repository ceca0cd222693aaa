package io.metastore.bench.client.own;

/** Iterates over the fields of a protobuf message in place. Not thread-safe. */
final class ProtoCursor {
    private byte[] bytes = new byte[0];
    private int at;
    private int end;
    private int field;
    private long number;
    private int start;
    private int length;

    ProtoCursor over(byte[] message, int offset, int size) {
        bytes = message;
        at = offset;
        end = offset + size;
        return this;
    }

    /** Moves into the nested message at the other cursor's current field. */
    ProtoCursor into(ProtoCursor outer) {
        return over(outer.bytes, outer.start, outer.length);
    }

    /** Moves to the next field; false at the end. */
    boolean next() {
        if (at >= end) {
            return false;
        }
        long tag = varint();
        field = (int) (tag >>> 3);
        switch ((int) tag & 7) {
            case 0 -> number = varint();
            case 1 -> at += Long.BYTES;
            case 2 -> {
                length = (int) varint();
                start = at;
                at += length;
            }
            case 5 -> at += Integer.BYTES;
            default -> throw new IllegalStateException("wire type " + (tag & 7) + " of field " + field);
        }
        if (at > end || length < 0) {
            throw new IllegalStateException("field " + field + " goes beyond its message");
        }
        return true;
    }

    /** Moves to the next field with that number; false if there is none. */
    boolean next(int wanted) {
        while (next()) {
            if (field == wanted) {
                return true;
            }
        }
        return false;
    }

    int field() {
        return field;
    }

    /** Returns the value of the current varint field. */
    long number() {
        return number;
    }

    /** Returns the offset of the current length-delimited field. */
    int start() {
        return start;
    }

    int length() {
        return length;
    }

    /** Returns the array that holds the message. */
    byte[] bytes() {
        return bytes;
    }

    /** Returns the value of the next varint field with that number, or 0 if there is none. */
    long find(int wanted) {
        return next(wanted) ? number : 0;
    }

    private long varint() {
        long value = 0;
        for (int shift = 0; shift < Long.SIZE; shift += 7) {
            byte b = bytes[at++];
            value |= (b & 0x7fL) << shift;
            if (b >= 0) {
                return value;
            }
        }
        throw new IllegalStateException("varint of more than ten bytes");
    }
}
