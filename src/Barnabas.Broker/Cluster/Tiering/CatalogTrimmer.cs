using Barnabas.Broker.Background;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Broker.Tiering;

/// <summary>
/// Makes the size of <c>__remote_log_metadata</c> follow the live segments. A partition's leader appends the records that
/// still matter once more, and then raises the log start to them. It may stop at any step. Not thread-safe.
/// </summary>
internal sealed class CatalogTrimmer(RemoteMetadataTopic topic, Func<MetadataImage> image, NodeTasks tasks)
{
    private const int MinDeadRecords = 32;
    private const int RecordsInBatch = 1000;
    private const int MaxBatchBytes = 16 << 20;

    private long Now => tasks.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Returns false while the cluster has brokers that do not expect repeated records.</summary>
    public async Task<bool> TrimAsync()
    {
        if (image().Topics.Find(RemoteMetadataRecords.Topic) is not { } catalog
            || image().Cluster.Brokers.Values.Any(static broker => broker.HasStore is null))
        {
            return false;
        }

        foreach (int partition in Enumerable.Range(0, catalog.Partitions.Length).Where(topic.HasRoomHere))
        {
            await TrimAsync(partition, catalog.Partitions[partition].LeaderEpoch).ConfigureAwait(false);
        }

        return true;
    }

    /// <summary>Returns the next offset, or null at damage, which the catalog's readers report.</summary>
    private static long? AddTo(CatalogDigest digest, byte[] batches, long from)
    {
        long? next = null;
        var enumerator = new RecordBatchEnumerator(batches);
        while (enumerator.MoveNext())
        {
            if (enumerator.Current.BaseOffset != (next ?? from) || !RecordBatchValidator.HasValidCrc(enumerator.CurrentBytes))
            {
                return null;
            }

            next = enumerator.Current.LastOffset + 1;
            try
            {
                using var records = BatchRecords.Open(batches.AsMemory(enumerator.Position, enumerator.CurrentBytes.Length), MaxBatchBytes);
                foreach (Record record in records)
                {
                    digest.Add(record.Value.GetValueOrDefault().ToArray());
                }
            }
            catch (InvalidRecordsException)
            {
                return null;
            }
        }

        return next;
    }

    private async Task TrimAsync(int partition, int leaderEpoch)
    {
        var digest = new CatalogDigest(Now);
        if (await ReadAsync(partition, digest).ConfigureAwait(false) is not { } end)
        {
            return;
        }

        List<byte[]> needed = digest.Needed(id => image().Topics.Find(id) is not null);
        if (digest.Count - needed.Count < Math.Max(needed.Count, MinDeadRecords))
        {
            return;
        }

        long next = end;
        foreach (byte[][] values in needed.Chunk(RecordsInBatch))
        {
            // A record in between may update a segment whose copy comes after it, so it still needs the original.
            if (await topic.AppendAsync(partition, BatchOf(values)).ConfigureAwait(false) != next)
            {
                return;
            }

            next += values.Length;
        }

        await topic.DeleteBeforeAsync(partition, end, leaderEpoch).ConfigureAwait(false);
    }

    /// <summary>Returns the high watermark, or null if not all records below it could be read.</summary>
    private async Task<long?> ReadAsync(int partition, CatalogDigest digest)
    {
        long? next = await topic.LogStartAsync(partition).ConfigureAwait(false);
        while (next is { } offset && await topic.ReadAsync(partition, offset).ConfigureAwait(false) is var (batches, end))
        {
            await tasks.Threads.Yield().ConfigureAwait(false);
            if (offset == end)
            {
                return end;
            }

            next = AddTo(digest, batches, offset);
        }

        return null;
    }

    private byte[] BatchOf(byte[][] values)
    {
        using var builder = new RecordBatchBuilder();
        foreach (byte[] value in values)
        {
            builder.Append(Now, key: null, value);
        }

        return builder.ToArray();
    }
}
