package io.metastore.server.internal.features.backup.s3;

import com.google.common.base.Strings;
import io.metastore.server.internal.features.backup.store.StoreUnavailableException;
import java.io.IOException;
import java.net.ProtocolException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import software.amazon.awssdk.services.s3.model.CommonPrefix;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.S3Object;

/** Reads a listing completely, or fails. The SDK's paginator stops silently at a truncated page without a token. */
final class S3Pages {

    private S3Pages() {}

    static List<ListObjectsV2Response> list(S3Storage storage, S3Location target, String prefix) throws IOException {
        ListObjectsV2Request first = ListObjectsV2Request.builder()
                .bucket(target.bucket())
                .prefix(prefix)
                .delimiter("/")
                .build();
        List<ListObjectsV2Response> pages = new ArrayList<>();
        Set<ListObjectsV2Request> sent = new HashSet<>();
        ListObjectsV2Request next = first;
        while (sent.add(next)) {
            ListObjectsV2Request request = next;
            ListObjectsV2Response page = storage.call(target, s3 -> s3.listObjectsV2(request));
            pages.add(page);
            if (!Strings.isNullOrEmpty(page.nextContinuationToken())) {
                next = first.copy(list -> list.continuationToken(page.nextContinuationToken()));
            } else if (Boolean.TRUE.equals(page.isTruncated())) {
                next = lastName(page).map(name -> after(first, name)).orElse(request);
            } else {
                return pages;
            }
        }
        ProtocolException stuck = new ProtocolException("the store truncates the listing, and does not continue it");
        throw new StoreUnavailableException(target + ": " + stuck.getMessage(), stuck);
    }

    private static Optional<String> lastName(ListObjectsV2Response page) {
        return Stream.concat(
                        page.contents().stream().map(S3Object::key),
                        page.commonPrefixes().stream().map(CommonPrefix::prefix))
                .max(Comparator.naturalOrder());
    }

    /** A store that knows only version 1 of the request, as old Ceph does, reads the position from "marker". */
    private static ListObjectsV2Request after(ListObjectsV2Request first, String name) {
        return first.copy(
                list -> list.startAfter(name).overrideConfiguration(call -> call.putRawQueryParameter("marker", name)));
    }
}
