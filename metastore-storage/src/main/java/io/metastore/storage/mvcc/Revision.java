package io.metastore.storage.mvcc;

/** A point in the store's history: transaction {@code main}, and the change {@code sub} within it. */
public record Revision(long main, long sub) implements Comparable<Revision> {

    /** Before every change. */
    public static final Revision NONE = new Revision(0, 0);

    public Revision {
        if (main < 0 || sub < 0) {
            throw new IllegalArgumentException("negative revision: " + main + "." + sub);
        }
    }

    @Override
    public int compareTo(Revision that) {
        int byMain = Long.compare(main, that.main);
        return byMain != 0 ? byMain : Long.compare(sub, that.sub);
    }

    /** The generated hash, {@code 31 * main + sub}, collides for transactions with many changes. */
    @Override
    public int hashCode() {
        return Long.hashCode(main * 0x9E3779B97F4A7C15L + sub);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Revision that && main == that.main && sub == that.sub;
    }

    @Override
    public String toString() {
        return main + "." + sub;
    }
}
