package example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.metastore.embedded.client.Condition;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.Op;
import io.metastore.embedded.client.Txn;
import io.metastore.embedded.client.TxnResult;
import io.metastore.embedded.testing.MetaStoreTest;
import org.junit.jupiter.api.Test;

@MetaStoreTest
class OrdersTest {
    @Test
    void onlyOneWorkerClaimsAnOrder(MetaStoreClient client) {
        client.put("orders/7/owner", "alice");

        TxnResult claim = client.commit(Txn.when(Condition.absent("orders/7/owner"))
                .then(Op.put("orders/7/owner", "bob"))
                .otherwise(Op.get("orders/7/owner")));

        assertEquals("alice", claim.get("orders/7/owner").orElseThrow().value());
    }
}
