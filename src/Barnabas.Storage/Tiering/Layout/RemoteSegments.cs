using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Storage.Tiering.Layout;

/// <summary>
/// Keeps segments in a store, as the three objects that Aiven's plug-in for Apache Kafka writes. Caches nothing. Thread-safe.
/// Every failure of the store or of its content is an <see cref="ObjectStoreException"/>.
/// </summary>
/// <param name="store">Puts the configured key prefix before every key.</param>
/// <param name="keyPrefix">That prefix, to compare it with the one that a segment may have recorded.</param>
internal sealed class RemoteSegments(IObjectStore store, string keyPrefix = "")
{
    /// <summary>
    /// The limit for an index that is read in one piece. It holds a snapshot of nearly three million producers.
    /// </summary>
    public const int MaxIndexBytes = 128 << 20;

    public IObjectStore Store => store;

    /// <summary>Returns the key that the segment has recorded, or else the standard one.</summary>
    /// <exception cref="ObjectStoreException">The recorded key is damaged, or outside the configured prefix.</exception>
    public string KeyOf(RemoteSegment segment, ObjectSuffix suffix)
    {
        string standard = ObjectKeys.StemOf(segment);
        RecordedKey recorded = Parse(standard, () => RecordedKey.Parse(segment.CustomMetadata));
        string whole = (recorded.Prefix ?? keyPrefix) + (recorded.Stem ?? standard);

        // The claim of this cluster covers only its prefix. Objects outside it may belong to another cluster.
        if (!whole.StartsWith(keyPrefix, StringComparison.Ordinal) || whole[keyPrefix.Length..].Split('/', '\\').Contains(".."))
        {
            throw new ObjectStoreException(
                StoreFault.Unreadable,
                $"The segment at offset {segment.StartOffset} of {segment.Partition} was uploaded as {whole}, which is outside "
                    + $"the key prefix '{keyPrefix}' of {store.Location}. Configure the key prefix that it was uploaded with.");
        }

        return whole[keyPrefix.Length..] + ObjectKeys.TextOf(suffix);
    }

    /// <summary>Uploads the manifest last, so a segment with a manifest was complete once.</summary>
    public async Task UploadAsync(RemoteSegment segment, SegmentFiles files, CancellationToken cancellation)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(files.Log.Length, segment.SizeInBytes);
        var indexes = new JoinedContent(ManifestWriter.IndexesOf(files));
        var manifest = ObjectContent.Of(ManifestWriter.Write(segment, files));
        await store.PutAsync(KeyOf(segment, ObjectSuffix.Log), files.Log, cancellation).ConfigureAwait(false);
        await store.PutAsync(KeyOf(segment, ObjectSuffix.Indexes), indexes, cancellation).ConfigureAwait(false);
        await store.PutAsync(KeyOf(segment, ObjectSuffix.Manifest), manifest, cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// Deletes the manifest first, so a segment that is half deleted does not look complete. May be repeated.
    /// </summary>
    public async Task DeleteAsync(RemoteSegment segment, CancellationToken cancellation)
    {
        await store.DeleteAsync(KeyOf(segment, ObjectSuffix.Manifest), cancellation).ConfigureAwait(false);
        await store.DeleteAsync(KeyOf(segment, ObjectSuffix.Indexes), cancellation).ConfigureAwait(false);
        await store.DeleteAsync(KeyOf(segment, ObjectSuffix.Log), cancellation).ConfigureAwait(false);
    }

    /// <summary>Whether a segment has a manifest, and its other objects are as long as that says.</summary>
    public async Task<bool> IsCompleteAsync(RemoteSegment segment, CancellationToken cancellation)
    {
        try
        {
            SegmentManifest layout = await ReadLayoutAsync(segment, cancellation).ConfigureAwait(false);
            await ReadLastByteAsync(ObjectSuffix.Log, layout.StoredLogBytes).ConfigureAwait(false);
            await ReadLastByteAsync(ObjectSuffix.Indexes, layout.StoredIndexBytes).ConfigureAwait(false);
            return true;
        }
        catch (ObjectStoreException failure) when (failure.Fault is StoreFault.NoSuchObject or StoreFault.Unreadable)
        {
            return false;
        }

        Task ReadLastByteAsync(ObjectSuffix suffix, long length) =>
            length == 0 ? Task.CompletedTask : ReadExactlyAsync(KeyOf(segment, suffix), length - 1, new byte[1], cancellation);
    }

    /// <summary>Returns the bytes as they are stored. The caller checks them when it parses them.</summary>
    public async Task<SegmentEndState> ReadEndStateAsync(RemoteSegment segment, CancellationToken cancellation)
    {
        SegmentManifest manifest = await ReadLayoutAsync(segment, cancellation).ConfigureAwait(false);
        byte[] producers = await ReadIndexAsync(segment, manifest.ProducerSnapshot, cancellation).ConfigureAwait(false);
        byte[] epochs = await ReadIndexAsync(segment, manifest.LeaderEpochs, cancellation).ConfigureAwait(false);
        return new SegmentEndState(producers, epochs);
    }

    /// <summary>Returns the segment that the manifest under a standard key describes, as a finished one, and its layout.</summary>
    public async Task<(RemoteSegment Segment, SegmentManifest Layout)> ReadManifestAsync(string key, CancellationToken cancellation)
    {
        ReadOnlyMemory<byte> json = await GetManifestAsync(key, cancellation).ConfigureAwait(false);
        RemoteSegment segment = Parse(key, () => ManifestReader.ReadSegment(json));
        return ObjectKeys.TryParse(key, out _) && ObjectKeys.Of(segment, ObjectSuffix.Manifest) == key
            ? (segment, ManifestReader.Read(json))
            : throw Unreadable(key, "it describes another segment than its key does");
    }

    /// <summary>Returns where a segment's bytes and indexes lie in its objects.</summary>
    public async Task<SegmentManifest> ReadLayoutAsync(RemoteSegment segment, CancellationToken cancellation)
    {
        string key = KeyOf(segment, ObjectSuffix.Manifest);
        ReadOnlyMemory<byte> json = await GetManifestAsync(key, cancellation).ConfigureAwait(false);
        SegmentManifest manifest = Parse(key, () => ManifestReader.Read(json));
        return manifest.LogBytes == segment.SizeInBytes
            ? manifest
            : throw Unreadable(key, $"it describes {manifest.LogBytes} bytes, but the segment has {segment.SizeInBytes}");
    }

    /// <summary>Fills all of <paramref name="destination"/> from a range of an object. After a failure, never reuse it.</summary>
    public async Task ReadExactlyAsync(string key, long position, Memory<byte> destination, CancellationToken cancellation)
    {
        // Stores refuse an empty range.
        int read = destination.IsEmpty ? 0 : await store.ReadInPlaceAsync(key, position, destination, cancellation).ConfigureAwait(false);
        if (read != destination.Length)
        {
            throw Unreadable(key, $"it ends before byte {position + destination.Length}, unlike what its manifest says");
        }
    }

    /// <summary>The error for an object that is damaged or in an unknown format. The reason is a clause.</summary>
    public ObjectStoreException Unreadable(string key, string reason, Exception? cause = null) => new(
        StoreFault.Unreadable,
        $"Cannot read {key} in {store.Location}: {reason}. Replace the object if it is damaged, or read the topic with "
            + "the software that uploaded it.",
        cause);

    private async Task<ReadOnlyMemory<byte>> GetManifestAsync(string key, CancellationToken cancellation)
    {
        StoredObject? stored = await store.GetAsync(key, ManifestReader.MaxBytes, cancellation).ConfigureAwait(false);
        return stored?.Content ?? throw new ObjectStoreException(
            StoreFault.NoSuchObject,
            $"{store.Location} has no object {key}. Check the bucket and the key prefix, and that no lifecycle rule deletes "
                + "objects. Segments in the Iceberg format have no such object, and Barnabas does not read them.");
    }

    private async Task<byte[]> ReadIndexAsync(RemoteSegment segment, IndexRange range, CancellationToken cancellation)
    {
        string key = KeyOf(segment, ObjectSuffix.Indexes);
        if (range.Size > MaxIndexBytes)
        {
            throw Unreadable(key, $"an index has {range.Size} bytes, and the limit is {MaxIndexBytes}");
        }

        byte[] bytes = new byte[range.Size];
        await ReadExactlyAsync(key, range.Position, bytes, cancellation).ConfigureAwait(false);
        return bytes;
    }

    private T Parse<T>(string key, Func<T> parse)
    {
        try
        {
            return parse();
        }
        catch (InvalidDataException failure)
        {
            throw Unreadable(key, failure.Message, failure);
        }
    }

    private sealed class JoinedContent(ReadOnlyMemory<byte>[] parts) : ObjectContent
    {
        public override long Length { get; } = parts.Sum(static part => (long)part.Length);

        public override ValueTask ReadAsync(long position, Memory<byte> destination, CancellationToken cancellation)
        {
            foreach (ReadOnlyMemory<byte> part in parts)
            {
                int skipped = (int)Math.Min(position, part.Length);
                int count = Math.Min(part.Length - skipped, destination.Length);
                part.Slice(skipped, count).CopyTo(destination);
                destination = destination[count..];
                position -= skipped;
            }

            return ValueTask.CompletedTask;
        }
    }
}
