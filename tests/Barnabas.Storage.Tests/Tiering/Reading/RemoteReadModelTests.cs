using Barnabas.Memory;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;
using Barnabas.Storage.Tests.Support;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Reading;
using Barnabas.Storage.Tiering.Stores;
using Barnabas.Threading;
using static Barnabas.Storage.Tests.Tiering.Reading.ReaderBench;

namespace Barnabas.Storage.Tests.Tiering.Reading;

/// <summary>
/// Three replicas roll at different offsets and upload their segments, and one of them goes on with records that the others
/// never get. Whatever is read from the store must be what the leader's local log has.
/// </summary>
public sealed class RemoteReadModelTests
{
    private const int BatchCount = 120;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(0, Tier.Choose(4, 12, 100))];

    public static TheoryData<int> FewSeeds => [.. Enumerable.Range(0, Tier.Choose(2, 4, 100))];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Reads_and_searches_agree_with_the_local_log(int seed)
    {
        var random = new Random(seed);
        using var bench = new ReaderBench(options => options with
        {
            ChunkBytes = 100 << random.Next(8),
            MaxBytes = random.Next(3) * 20_000,
            MaxMemoryBytes = 10_000 << random.Next(8),
            MinFileBytes = 100,
            StreamingAfterBytes = seed % 2 * 1_000_000,
        });
        using LogFixture leader = WriteAndUpload(bench, random, i => Batch.Time + (i * 10) + random.Next(50));
        PartitionLog log = leader.Log;
        List<(BatchFrame Frame, byte[] Bytes)> batches = BatchesOf(log);
        for (int round = 0; round < 60; round++)
        {
            long offset = random.NextInt64(log.LogEndOffset);
            for (int reads = random.Next(4); reads >= 0 && offset < log.LogEndOffset; reads--)
            {
                long maxOffset = random.Next(3) > 0 ? log.LogEndOffset : offset + random.Next(20);
                var read = new RemoteRead(offset, maxOffset, random.Next(2 << random.Next(15)), random.Next(4) > 0);
                long next = CheckRead(bench, batches, read);
                CheckAborted(bench, log, offset, next + random.Next(2));
                offset = next;
            }

            long timestamp = Batch.Time + random.Next(-10, (BatchCount * 10) + 60);
            Assert.Equal(log.FetchOffsetByTimestamp(timestamp), bench.Find(timestamp, 0, log.LogEndOffset));
            bench.Pass(TimeSpan.FromSeconds(random.Next(3)));
        }

        Assert.Equal(Join(batches.Select(static batch => batch.Bytes)), bench.ReadAll());
        for (long start = 1; start < log.LogEndOffset; start += random.Next(1, 60))
        {
            Assert.Equal(ErrorCode.None, log.DeleteRecords(start));
            long timestamp = Batch.Time + random.Next(BatchCount * 10);
            Assert.Equal(log.FetchOffsetByTimestamp(timestamp), bench.Find(timestamp, start, log.LogEndOffset));
        }
    }

    [Theory]
    [MemberData(nameof(FewSeeds))]
    public void Largest_timestamp_agrees_with_the_local_log(int seed)
    {
        var random = new Random(seed);
        using var bench = new ReaderBench(static options => options with { LogDirectories = [] });

        // Timestamps in any order, with few or many ties.
        int spread = seed % 2 == 0 ? 1000 : 4;
        using LogFixture leader = WriteAndUpload(bench, random, _ => Batch.Time + random.Next(spread));
        PartitionLog log = leader.Log;
        for (long start = 0; start < log.LogEndOffset; start += random.Next(1, 8))
        {
            Assert.Equal(ErrorCode.None, log.DeleteRecords(start));
            TimestampOffset expected = log.FetchOffsetByTimestamp(ListOffsetsTimestamp.MaxTimestamp);
            Assert.Equal(expected, bench.FindLargest(start, log.LogEndOffset));
            Assert.Equal(expected, bench.FindLargest(start, expected.Offset + 1, expected.Timestamp));
            Assert.Equal(TimestampOffset.None, bench.FindLargest(start, expected.Offset, expected.Timestamp));
        }
    }

    [Fact]
    public async Task Readers_on_real_threads_get_every_byte_from_a_store_that_fails()
    {
        byte[][] batches = Batches(0, 600, 900);
        var store = new SimulatedStore();
        using var directory = new TemporaryDirectory();
        File.WriteAllText(Path.Combine(directory.Path, "meta.properties"), "");
        (RemoteLog log, EpochHistory history, var options) = UploadTo(store, batches);
        store.Outcome = (_, key) => key.EndsWith(".log", StringComparison.Ordinal) && store.Count(StoreCall.Read) == 40
            ? StoreOutcome.Fail
            : StoreOutcome.Succeed;
        var memory = new MemoryBudget(1L << 30, Threads.System, TimeProvider.System);
        options = options with { LogDirectories = [directory.Path], Disk = FileDisk.Instance, MaxBytes = 30 * Chunk, MaxMemoryBytes = 30 * Chunk };
        options = options with { StreamingAfterBytes = 20 * Chunk };
        await using (var reader = new RemoteReader(new(store), options, memory, Threads.System, TimeProvider.System, new LogLines()))
        {
            await Task.WhenAll(Enumerable.Range(0, 6).Select(number => Task.Run(() => ReadFromAsync(reader, number * 50))));
        }

        Assert.Empty(memory.Holdings());

        async Task ReadFromAsync(RemoteReader reader, int offset)
        {
            while (offset < batches.Length)
            {
                await Poll.UntilAsync($"offset {offset}", TimeSpan.FromSeconds(60), async () =>
                {
                    try
                    {
                        RemoteReadResult result = await reader.ReadAsync(log, history, new RemoteRead(offset, long.MaxValue, 3000, true), default);
                        Assert.Equal(Join(batches[offset..(int)result.NextOffset]), BytesOf(result));
                        offset = (int)result.NextOffset;
                        return true;
                    }
                    catch (ObjectStoreException failure) when (failure.Message.Contains("as the test asked", StringComparison.Ordinal))
                    {
                        return false;
                    }
                });
            }
        }
    }

    private static (RemoteLog, EpochHistory, Storage.Tiering.Cache.RemoteCacheOptions) UploadTo(SimulatedStore store, byte[][] batches)
    {
        using var bench = new ReaderBench();
        Array.ForEach([.. batches.Chunk(70)], segment => bench.Upload(segment));
        foreach (string key in bench.Store.Keys)
        {
            store[key] = bench.Store[key];
        }

        return (bench.Log, bench.History, bench.Options);
    }

    private static long CheckRead(ReaderBench bench, List<(BatchFrame Frame, byte[] Bytes)> batches, RemoteRead read)
    {
        if (!bench.Reader.TryRead(bench.Log, bench.History, read, out RemoteReadResult result))
        {
            result = bench.Finish(bench.Reader.ReadAsync(bench.Log, bench.History, read, default));
        }

        byte[] bytes = BytesOf(result);
        var allowed = batches.Where(batch => batch.Frame.LastOffset >= read.Offset && batch.Frame.LastOffset < read.MaxOffset).ToList();
        var returned = allowed.Where(batch => batch.Frame.LastOffset < result.NextOffset).ToList();
        bool isTooLarge = allowed.Count > 0 && allowed[0].Bytes.Length > read.MaxBytes && !read.MinOneBatch;
        Assert.False(result.IsMissing);
        Assert.Equal(Join(returned.Select(static batch => batch.Bytes)), bytes);
        Assert.Equal(allowed.Count == 0 || isTooLarge, returned.Count == 0);
        Assert.Equal(returned.Count == 0 ? read.Offset : returned[^1].Frame.LastOffset + 1, result.NextOffset);
        Assert.Equal(isTooLarge && read.MaxBytes > 0, result.FirstEntryIncomplete);
        Assert.Equal(returned.Any(static batch => new RecordBatchHeader(batch.Bytes).Attributes.IsTransactional), result.HasTransactions);
        Assert.True(bytes.Length <= read.MaxBytes || returned.Count == 1);
        return result.NextOffset;
    }

    private static void CheckAborted(ReaderBench bench, PartitionLog log, long from, long to)
    {
        List<AbortedTransaction> expected = [];
        Assert.Equal(ErrorCode.None, log.Tiering.CollectAbortedTransactions(from, to, 0, expected));
        RemoteAborted found = bench.Aborted(from, to);
        Assert.Equal(expected, found.Transactions);
        Assert.True(found.IsComplete || found.SearchedEnd == log.LogEndOffset);
    }

    private static List<(BatchFrame Frame, byte[] Bytes)> BatchesOf(PartitionLog log)
    {
        List<(BatchFrame Frame, byte[] Bytes)> batches = [];
        for (long offset = 0; offset < log.LogEndOffset; offset = batches[^1].Frame.LastOffset + 1)
        {
            (_, var memory, int length) = log.ReadToMemory(offset, 1, minOneMessage: true, log.LogEndOffset);
            using (memory)
            {
                Assert.True(BatchFrame.TryParse(memory!.Memory.Span[..length], out BatchFrame frame));
                batches.Add((frame, memory.Memory[..length].ToArray()));
            }
        }

        return batches;
    }

    private static LogFixture WriteAndUpload(ReaderBench bench, Random random, Func<int, long> timestampOf)
    {
        LogFixture leader = NewReplica(random);
        using LogFixture follower = NewReplica(random);
        using LogFixture diverged = NewReplica(random);
        int fork = random.Next(BatchCount / 4, BatchCount);
        int[] sequences = new int[3];
        long forkOffset = 0;
        for (int i = 0, epoch = 0; i < BatchCount; i++)
        {
            if (i == fork)
            {
                // The same epoch goes on here, with a marker that would end any search.
                forkOffset = diverged.Log.LogEndOffset;
                diverged.Add(3, Batch.Time + 5000, leaderEpoch: epoch);
                Append(diverged, Batch.Of(producerId: 9, epoch: 0, sequence: 0, transactional: true), epoch);
                foreach (int producer in new[] { 0, 1, 2, 9 })
                {
                    Append(diverged, Batch.Marker(commit: false, producer, 0), epoch);
                }
            }

            epoch += i == fork || random.Next(25) == 0 ? 1 : 0;
            byte[] batch = NextBatch(random, timestampOf(i), sequences);
            foreach (LogFixture replica in i < fork ? new[] { leader, follower, diverged } : [leader, follower])
            {
                Append(replica, [.. batch], epoch);
                if (random.Next(15) == 0 && (replica != diverged || i < fork - 1))
                {
                    replica.Log.Roll();
                }
            }
        }

        bench.History = leader.Log.Tiering.History;
        UploadSegments(bench, diverged, static (_, _) => true);

        // Just below the fork, only a part of a segment of the other history may have the records.
        UploadSegments(bench, follower, (_, _) => random.Next(2) == 0);
        UploadSegments(bench, leader, (start, end) =>
            bench.Log.From(start, bench.History).LastOrDefault().End <= end || random.Next(4) == 0);
        return leader;
    }

    private static LogFixture NewReplica(Random random) => new(
        LogConfig.Default with { IndexIntervalBytes = 1 << random.Next(14) }, new FaultyDisk(FileDisk.Instance) { KeepsPower = true });

    private static byte[] NextBatch(Random random, long timestamp, int[] sequences)
    {
        int producer = random.Next(sequences.Length * 2);
        int records = random.Next(1, 6);
        int size = random.Next(20) == 0 ? 3000 : random.Next(150);
        CompressionCodec codec = random.Next(4) == 0 ? CompressionCodec.Gzip : CompressionCodec.None;
        if (producer >= sequences.Length)
        {
            return Batch.Of(records, timestamp, codec: codec, valueSize: size);
        }

        if (random.Next(3) == 0)
        {
            return Batch.Marker(commit: random.Next(2) == 0, producer, 0, timestamp: timestamp);
        }

        sequences[producer] += records;
        return Batch.Of(records, timestamp, producer, 0, sequences[producer] - records, codec, size, transactional: true);
    }

    private static void Append(LogFixture replica, byte[] batch, int epoch)
    {
        AppendOrigin origin = new RecordBatchHeader(batch).Attributes.IsControl ? AppendOrigin.Coordinator : AppendOrigin.Client;
        AppendResult result = replica.Append(batch, epoch, origin);
        Assert.Equal((ErrorCode.None, null), (result.ErrorCode, result.ErrorMessage));
    }

    private static void UploadSegments(ReaderBench bench, LogFixture replica, Func<long, long, bool> isUploaded)
    {
        replica.Log.Roll();
        foreach (LocalSegment segment in replica.Log.Tiering.LocalSegments().SkipLast(1))
        {
            using var lease = replica.Log.Tiering.LeaseAsync(segment.BaseOffset).GetAwaiter().GetResult()!;
            if (isUploaded(lease.StartOffset, lease.EndOffset))
            {
                // The lease reads on the log's own threads, which the bench does not control.
                byte[] bytes = new byte[lease.SizeInBytes];
                lease.Files.Log.ReadAsync(0, bytes, default).AsTask().GetAwaiter().GetResult();
                bench.Upload(lease.Files with { Log = ObjectContent.Of(bytes) }, lease.StartOffset, lease.EndOffset, lease.Epochs, lease.MaxTimestampMs);
            }
        }
    }
}
