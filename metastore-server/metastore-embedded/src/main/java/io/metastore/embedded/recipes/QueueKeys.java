package io.metastore.embedded.recipes;

/** The keys of a {@link WorkQueue}: each job, the claim of a job with its consumer's lease, and the lock at which idle consumers wait. */
record QueueKeys(String prefix) {
    String job(String id) {
        return prefix + "jobs/" + id;
    }

    String claim(String id) {
        return prefix + "claims/" + id;
    }

    String line() {
        return prefix + "idle";
    }
}
