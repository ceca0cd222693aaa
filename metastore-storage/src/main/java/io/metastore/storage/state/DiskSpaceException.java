package io.metastore.storage.state;

import io.metastore.storage.engine.EngineException;

/** A rewrite of the state's files was not started, because it could fill the disk. The state remains usable. */
public final class DiskSpaceException extends EngineException {
    private static final long serialVersionUID = 1L;

    DiskSpaceException(long neededBytes, long freeBytes) {
        super("rewriting the state needs " + neededBytes + " bytes of free disk space, but " + freeBytes + " are free");
    }
}
