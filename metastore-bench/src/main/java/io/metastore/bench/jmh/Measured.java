package io.metastore.bench.jmh;

import com.google.protobuf.ByteString;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Warmup;

/** The settings that every benchmark inherits. The young generation holds the garbage of an iteration, for {@link Cost}. */
@BenchmarkMode(Mode.Throughput)
@OutputTimeUnit(TimeUnit.SECONDS)
@Warmup(iterations = 22, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(
        value = 1,
        jvmArgsPrepend = {"-XX:+UseSerialGC", "-Xmn1g", "-Xms1500m", "-XX:MetaspaceSize=256m"})
abstract class Measured {
    /** The number of keys that are read. */
    static final int KEYS = 1_000;

    static final ByteString VALUE = ByteString.copyFromUtf8("benchmark-value");
}
