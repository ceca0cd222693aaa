package io.metastore.server.compat.jetcd;

import io.metastore.server.process.Binaries;
import io.metastore.server.process.Program;

/** Runs the jetcd contract against MetaStore. */
class JetcdContractIT extends JetcdContract {

    @Override
    Program program() {
        return Binaries.metastore();
    }
}
