using Barnabas.Protocol.Records;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>Reads tiered segments from start to end, without a cache, and checks their batches. Owned by one task.</summary>
internal sealed class SegmentScan(RemoteSegments segments, CancellationToken cancellation)
{
    private const int PageBytes = 8 << 20;

    /// <summary>Returns whole batches, which are valid until the next ones are asked for.</summary>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(RemoteSegment segment)
    {
        SegmentManifest layout = await segments.ReadLayoutAsync(segment, cancellation).ConfigureAwait(false);
        string key = segments.KeyOf(segment, ObjectSuffix.Log);
        byte[] buffer = [];
        int held = 0;
        for (int position = 0; position < layout.LogBytes;)
        {
            int length = Math.Min(layout.Compression?.ChunkBytes ?? PageBytes, layout.LogBytes - position);
            Array.Resize(ref buffer, Math.Max(buffer.Length, held + length));
            await FillAsync(key, layout, position, buffer.AsMemory(held, length)).ConfigureAwait(false);
            position += length;
            held += length;
            RecordBatchFault fault = FetchedBatches.Check(buffer.AsSpan(0, held), out int whole);
            if (fault != RecordBatchFault.None && (fault != RecordBatchFault.Incomplete || position == layout.LogBytes))
            {
                throw segments.Unreadable(key, $"its batch at byte {position - held + whole} is damaged ({fault})");
            }

            yield return buffer.AsMemory(0, whole);
            held -= whole;
            buffer.AsSpan(whole, held).CopyTo(buffer);
        }
    }

    /// <summary>Returns false if the segment has expired since it was listed.</summary>
    public async Task<bool> CheckAsync(RemoteSegment segment)
    {
        try
        {
            await ReadAsync(segment).LongCountAsync(cancellation).ConfigureAwait(false);
            return true;
        }
        catch (ObjectStoreException failure) when (failure.Fault == StoreFault.NoSuchObject)
        {
            return false;
        }
    }

    private async Task FillAsync(string key, SegmentManifest layout, int position, Memory<byte> page)
    {
        if (layout.Compression is not { } chunks)
        {
            await segments.ReadExactlyAsync(key, position, page, cancellation).ConfigureAwait(false);
            return;
        }

        var (from, length) = chunks.StoredRange(position, page.Length);
        byte[] stored = new byte[length];
        await segments.ReadExactlyAsync(key, from, stored, cancellation).ConfigureAwait(false);
        try
        {
            chunks.Decompress(position, stored, page.Span);
        }
        catch (InvalidDataException failure)
        {
            throw segments.Unreadable(key, failure.Message, failure);
        }
    }
}
