package io.metastore.server.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class FullGcTriggerTest {
    private static final long STEADY = 100;

    private long live = 30;
    private long dead;
    private boolean large;
    private final FullGcTrigger garbage = new FullGcTrigger(STEADY, this::used, () -> large, this::collect);
    private int collections;

    private long used() {
        return live + dead;
    }

    private void collect() {
        collections++;
        dead = 0;
    }

    private void lookWith(long deadBytes) {
        dead = deadBytes;
        garbage.look();
    }

    @Test
    void collectsWhatStays() {
        lookWith(100);
        assertEquals(0, collections, "may be over at the next look");
        lookWith(100);
        assertEquals(1, collections);

        lookWith(100);
        lookWith(100);
        assertEquals(1, collections, "no more than the heap has to work in");

        lookWith(101);
        lookWith(101);
        assertEquals(2, collections);
    }

    @Test
    void leavesWhatIsGoneAtTheNextLook() {
        for (int i = 0; i < 3; i++) {
            lookWith(1000);
            lookWith(0);
        }
        assertEquals(0, collections);
    }

    @Test
    void waitsForTheEndOfALargeRequest() {
        large = true;
        lookWith(1000);
        lookWith(1000);
        assertEquals(0, collections);

        large = false;
        lookWith(1000);
        assertEquals(1, collections);
    }

    @Test
    void collectsMoreSeldomTheMoreLives() {
        live = 1000;
        lookWith(0);
        lookWith(0);
        assertEquals(1, collections, "what lives is not known before");

        lookWith(1000);
        lookWith(1000);
        assertEquals(1, collections);

        lookWith(1001);
        lookWith(1001);
        assertEquals(2, collections);
    }
}
