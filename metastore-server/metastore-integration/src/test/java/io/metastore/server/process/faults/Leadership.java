package io.metastore.server.process.faults;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.metastore.api.rpc.StatusResponse;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.TestClient;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.OptionalInt;
import java.util.stream.IntStream;

/** Finds the leader from the members' own status. */
final class Leadership {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final List<ManagedChannel> channels;

    Leadership(List<ManagedChannel> channels) {
        this.channels = channels;
    }

    /** Waits until all members report the same leader and term, and returns that leader. */
    int await() {
        int[] found = new int[1];
        Eventually.await(TIMEOUT, () -> "all members agree on the leader", () -> {
            List<StatusResponse> responses = IntStream.range(0, channels.size())
                    .mapToObj(this::requestStatus)
                    .toList();
            long leader = responses.get(0).getLeader();
            long term = responses.get(0).getRaftTerm();
            found[0] = IntStream.range(0, responses.size())
                    .filter(i -> responses.get(i).getHeader().getMemberId() == leader)
                    .findFirst()
                    .orElseThrow();
            return responses.stream().allMatch(each -> each.getLeader() == leader && each.getRaftTerm() == term);
        });
        return found[0];
    }

    /** Returns one of these members that reports itself as leader. */
    OptionalInt among(Collection<Integer> members) {
        return members.stream()
                .mapToInt(Integer::intValue)
                .filter(this::isLeader)
                .findFirst();
    }

    private boolean isLeader(int member) {
        try {
            StatusResponse status = requestStatus(member);
            return status.getLeader() == status.getHeader().getMemberId();
        } catch (StatusRuntimeException noResponse) {
            return false;
        }
    }

    private StatusResponse requestStatus(int member) {
        channels.get(member).resetConnectBackoff();
        return TestClient.of(channels.get(member)).within(1).status();
    }
}
