package io.metastore.storage.engine;

/**
 * The part of a stored state that tells how far it has advanced.
 *
 * @param rows the members, the small rows of the meta bucket, and the key of the newest history record
 */
public record StateExcerpt(EngineReader rows) {}
