package io.metastore.bench.driver;

import io.metastore.bench.client.KeyValueView;
import io.metastore.bench.client.Request;
import io.metastore.bench.measure.Latency;
import java.nio.ByteBuffer;
import java.util.function.IntFunction;
import org.HdrHistogram.Histogram;

/**
 * Matches watch events to the puts that caused them, by a sequence number at the start of the value. Written in the
 * client's serial context and read after the run.
 */
public final class EventLedger implements Watchers.EventCheck {
    private final int eventsPerPut;
    // Ring buffers, indexed by sequence number. An acknowledgement time of 0 means none yet.
    private final long[] putNanos;
    private final long[] ackNanos;
    private final int[] delivered;
    private final Histogram sincePut = Latency.newHistogram();
    private final Histogram sinceAck = Latency.newHistogram();
    private int started;
    private long expected;
    private long missing;
    private long beforeAck;
    private long firstNanos;
    private long lastNanos;

    /** An event that lags more than {@code capacity} puts behind is rejected. */
    public EventLedger(int capacity, int eventsPerPut) {
        this.eventsPerPut = eventsPerPut;
        this.putNanos = new long[capacity];
        this.ackNanos = new long[capacity];
        this.delivered = new int[capacity];
    }

    /** Returns the next put. Its sequence number selects the key and overwrites the first four bytes of the value. */
    public Call put(IntFunction<byte[]> key, byte[] value, long dueNanos) {
        int number = begin(dueNanos);
        ByteBuffer.wrap(value).putInt(number);
        return Call.of(Request.put(key.apply(number), value), response -> {
            acknowledged(number, System.nanoTime());
            return null;
        });
    }

    int begin(long dueNanos) {
        int slot = started % putNanos.length;
        putNanos[slot] = dueNanos;
        ackNanos[slot] = 0;
        delivered[slot] = 0;
        if (started == 0) {
            firstNanos = dueNanos;
        }
        return started++;
    }

    void acknowledged(int put, long nowNanos) {
        int slot = put % putNanos.length;
        ackNanos[slot] = nowNanos;
        expected += eventsPerPut;
        missing += Math.max(0, eventsPerPut - delivered[slot]);
    }

    @Override
    public boolean accept(KeyValueView kv, long nowNanos) {
        return event(kv.valuePrefix(), nowNanos);
    }

    boolean event(int put, long nowNanos) {
        if (put < 0 || put >= started || started - put > putNanos.length) {
            return false;
        }
        int slot = put % putNanos.length;
        if (delivered[slot] == eventsPerPut) {
            return false;
        }
        delivered[slot]++;
        lastNanos = nowNanos;
        Latency.record(sincePut, nowNanos - putNanos[slot]);
        if (ackNanos[slot] == 0) {
            beforeAck++;
            Latency.record(sinceAck, 0);
        } else {
            missing--;
            Latency.record(sinceAck, nowNanos - ackNanos[slot]);
        }
        return true;
    }

    /** Discards the latencies of a warm-up. */
    public void resetLatencies() {
        sincePut.reset();
        sinceAck.reset();
    }

    /** Returns the number of events that the acknowledged puts must cause. */
    public long expected() {
        return expected;
    }

    /** Returns how many expected events have not arrived. */
    public long missing() {
        return missing;
    }

    public long events() {
        return sincePut.getTotalCount();
    }

    public long eventsBeforeAck() {
        return beforeAck;
    }

    /** Returns the time from the first put to the last event. */
    public long nanos() {
        return events() == 0 ? 0 : lastNanos - firstNanos;
    }

    /** Returns the event latency from the time at which the put was due. */
    public Latency sincePut() {
        return Latency.of(sincePut);
    }

    /** Returns the event latency from the put's response. An event that arrived first counts as 0. */
    public Latency sinceAck() {
        return Latency.of(sinceAck);
    }
}
