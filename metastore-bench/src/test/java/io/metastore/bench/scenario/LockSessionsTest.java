package io.metastore.bench.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.bench.client.Response;
import io.metastore.bench.driver.Call;
import org.junit.jupiter.api.Test;

class LockSessionsTest {
    private final LockSessions sessions = new LockSessions("/lock");

    private Call criticalSection(long lease) {
        Response granted = new Response();
        granted.leaseId = lease;
        return sessions.next().next().after(granted).next().after(new Response());
    }

    @Test
    void overlappingHoldersAndMissingKeysAreErrors() {
        Response found = new Response();
        found.keyValues = 1;
        Call first = criticalSection(1);
        Call second = criticalSection(2);

        assertThat(first.check().problem(found)).isEqualTo("two sessions hold the lock");
        assertThat(second.check().problem(found)).isNull();
        assertThat(second.check().problem(new Response())).isEqualTo("the lock key does not exist");
    }
}
