package io.metastore.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.storage.cluster.Member;
import io.metastore.storage.cluster.MemberStore;
import io.metastore.storage.engine.EngineBatch;
import io.metastore.storage.engine.MemoryEngine;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class DataLossDetectorTest {

    private final MemoryEngine engine = new MemoryEngine();
    private final MemberStore store = new MemberStore(engine);
    private final AtomicLong clock = new AtomicLong();
    private final AtomicInteger losses = new AtomicInteger();

    private DataLossDetector begin(boolean served, boolean foundsAlone) {
        return new DataLossDetector(store, served, foundsAlone, true, clock::get, losses::incrementAndGet);
    }

    private DataLossDetector restartFounder() {
        return new DataLossDetector(store, true, true, false, clock::get, losses::incrementAndGet);
    }

    private void put(long id) {
        EngineBatch batch = engine.newBatch();
        store.put(batch, new Member(id, "", List.of(), List.of(), false));
        engine.write(batch);
        store.publish();
    }

    @Test
    void whoIsToldBeforeItServesHasLostItsData() {
        DataLossDetector life = begin(false, false);
        assertThat(life.isRemembered(2)).isFalse();
        assertThat(losses).hasValue(1);

        assertThat(life.serves()).as("whether it may serve all the same").isFalse();
        assertThat(life.isRemembered(2)).isFalse();
    }

    @Test
    void whoIsToldWhenItServesHasServed() {
        DataLossDetector life = begin(false, false);
        assertThat(life.serves()).isTrue();
        assertThat(life.isRemembered(2)).isTrue();
        assertThat(losses).hasValue(0);
    }

    @Test
    void whoWasThereBeforeMayNotKnowAllTheOthersYet() {
        put(1);
        assertThat(begin(true, false).isRemembered(2)).isTrue();
        assertThat(losses).hasValue(0);
    }

    /** It serves at once, and nobody can have heard of it but from itself. */
    @Test
    void whoFoundsAClusterAloneIsKnownToNobodyItDoesNotKnow() {
        DataLossDetector life = begin(true, true);
        put(1);
        assertThat(life.isRemembered(2)).isFalse();
        assertThat(losses).hasValue(1);

        clock.set(DataLossDetector.YOUNG.toNanos());
        assertThat(life.isRemembered(2)).isFalse();
        assertThat(losses).as("by now it may have data that count").hasValue(1);
    }

    /** With data of its own by now, but none that the others count on. */
    @Test
    void norIsItAfterARestart() {
        DataLossDetector life = restartFounder();
        put(1);
        assertThat(life.serves()).isTrue();

        assertThat(life.isRemembered(2)).isFalse();
        assertThat(losses).as("its data may count").hasValue(0);
    }

    /** It applies the end of its log only when there is a leader, for which it may need the others. */
    @Test
    void whoseLogHasOthersListensToThemBeforeItsStateHasThem() {
        DataLossDetector life = restartFounder();
        put(1);
        life.hasOthersInLog();

        assertThat(life.isRemembered(2)).isTrue();
        assertThat(losses).hasValue(0);
    }

    /** Others may have added the third before this member hears of it. */
    @Test
    void whoHasAddedAnotherListensToAll() {
        DataLossDetector life = begin(true, true);
        put(1);
        put(2);
        assertThat(life.isRemembered(2)).isTrue();
        assertThat(life.isRemembered(3)).isTrue();
        assertThat(losses).hasValue(0);
    }
}
