using System.Globalization;
using Barnabas.Protocol.Records;
using Barnabas.Storage;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tiering.Cache;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Stores;
using Barnabas.Testing;
using Barnabas.Threading;

namespace Barnabas.Benchmarks;

/// <summary>
/// Measures tiered storage on a broker in this process: a cold read next to the store's own speed, producers with and without
/// uploads, and the loading of many remote segments. The cases take turns, and the figures are medians that include the client.
/// </summary>
internal sealed class TieringCosts(KafkaCluster cluster, IObjectStore store, int rounds)
{
    private const string Usage = "Usage: tiering [--store URL] [--megabytes 1024] [--seconds 5] [--segments 100000] [--rounds 3]";
    private const int Mebibyte = 1 << 20;

    private static readonly TimeProvider Time = TimeProvider.System;
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(5);

    /// <summary>Its idle threads end after 10 seconds.</summary>
    private static readonly TimeSpan StoppedBrokerLifetime = TimeSpan.FromSeconds(11);

    public static async Task<int> RunAsync(string[] args)
    {
        Dictionary<string, int> sizes = new() { ["--megabytes"] = 1024, ["--seconds"] = 5, ["--segments"] = 100_000, ["--rounds"] = 3 };
        string? given = null;
        foreach (string[] option in args.Chunk(2))
        {
            if (option is ["--store", string value])
            {
                given = value;
            }
            else if (option is [string name, string text] && sizes.ContainsKey(name) && int.TryParse(text, out int size) && size > 0)
            {
                sizes[name] = size;
            }
            else
            {
                await Console.Error.WriteLineAsync(Usage);
                return 2;
            }
        }

        string url = NewPlaceIn(given ?? Path.GetTempPath());
        var address = StoreAddress.Parse(url);
        DirectoryInfo? directory = address is DirectoryAddress { Root: var root } ? Directory.CreateDirectory(root) : null;
        using IObjectStore store = ObjectStoreFactory.Open(address, new StoreContext(Threads.System, Time));
        try
        {
            await using KafkaCluster cluster = await KafkaCluster.StartAsync(
                ("barnabas.remote.storage.url", url),
                ("barnabas.remote.storage.backup.records", "false"),
                ("remote.log.manager.task.interval.ms", "200"),
                ("rlmm.config.remote.log.metadata.topic.num.partitions", "1"),
                ("log.retention.check.interval.ms", "200"),
                ("log.initial.task.delay.ms", "0"),
                ("log.segment.delete.delay.ms", "100"));
            var costs = new TieringCosts(cluster, store, sizes["--rounds"]);
            Console.WriteLine("| figure | measured | compared with | ratio |\n|---|---|---|---|");
            await costs.ColdReadAsync(sizes["--megabytes"]);
            await costs.ProduceAsync(TimeSpan.FromSeconds(sizes["--seconds"]));
            await costs.LoadAsync(sizes["--segments"]);
            return 0;
        }
        finally
        {
            foreach (ListedObject left in await ListAsync(store, ""))
            {
                await store.DeleteAsync(left.Key, default);
            }

            directory?.Delete(recursive: true);
        }
    }

    /// <summary>A prefix of its own, because the run claims the store and deletes everything in it.</summary>
    private static string NewPlaceIn(string url)
    {
        string[] placeAndQuery = url.Split('?', 2);
        placeAndQuery[0] = $"{placeAndQuery[0].TrimEnd('/', '\\')}/benchmark-{Path.GetRandomFileName()}";
        return string.Join('?', placeAndQuery);
    }

    private static async Task<List<ListedObject>> ListAsync(IObjectStore store, string prefix)
    {
        List<ListedObject> objects = [];
        for (var page = await store.ListAsync(prefix, null, default); ; page = await store.ListAsync(prefix, page.Continuation, default))
        {
            objects.AddRange(page.Objects);
            if (page.Continuation is null)
            {
                return objects;
            }
        }
    }

    private static byte[] BatchOf(int records, int recordBytes)
    {
        var random = new Random(1);
        using var builder = new RecordBatchBuilder();
        byte[] value = new byte[recordBytes];
        for (int i = 0; i < records; i++)
        {
            random.NextBytes(value);
            builder.Append(Time.GetUtcNow().ToUnixTimeMilliseconds(), null, value);
        }

        return builder.ToArray();
    }

    private static void Print(string figure, double measured, double? other = null) => Console.WriteLine(
        string.Create(CultureInfo.InvariantCulture, $"| {figure} | {measured:0.##} | {other:0.##} | {measured / other:0.00} |"));

    private static async Task<double> SecondsAsync(Func<Task> work)
    {
        long began = Time.GetTimestamp();
        await work();
        return Time.GetElapsedTime(began).TotalSeconds;
    }

    /// <summary>Returns the median of each case. A first round warms up.</summary>
    private async Task<double[]> MediansAsync(params Func<Task<double>>[] cases)
    {
        List<double>[] figures = [.. cases.Select(static _ => new List<double>())];
        for (int round = 0; round <= rounds; round++)
        {
            for (int i = 0; i < cases.Length; i++)
            {
                figures[i].Add(await cases[i]());
            }
        }

        return [.. figures.Select(values => values.Skip(1).Order().ElementAt(rounds / 2))];
    }

    private async Task ColdReadAsync(int megabytes)
    {
        const int RecordsPerBatch = 64;
        string segmentBytes = $"{Math.Clamp(megabytes / 4, 1, 1024) * Mebibyte}";
        await cluster.CreateTopicAsync("cold", 1, ("remote.storage.enable", "true"), ("segment.bytes", segmentBytes), ("local.retention.ms", "1000"));
        byte[] batch = BatchOf(RecordsPerBatch, 1000);
        long batches = (long)megabytes * Mebibyte / batch.Length;
        await using (var writer = await PartitionCalls.ConnectAsync(cluster, "cold"))
        {
            await cluster.CreateTopicAsync("local", 1, ("segment.bytes", segmentBytes));
            await using var local = await PartitionCalls.ConnectAsync(cluster, "local");
            for (long i = 0; i < batches; i++)
            {
                await writer.ProduceAsync(batch);
                await local.ProduceAsync(batch);
            }

            await UntilAsync(writer, ListOffsetsTimestamp.EarliestLocal, batches * RecordsPerBatch);
        }

        List<ListedObject> objects = (await ListAsync(store, "cold-")).FindAll(static stored => stored.Key.EndsWith(".log", StringComparison.Ordinal));
        var cache = new RemoteCacheOptions();
        int atOnce = cache.ReadAheadBytes / cache.ChunkBytes;
        double[] seconds = await MediansAsync(
            () => FetchColdAsync(batches * RecordsPerBatch),
            () => SecondsAsync(() => DownloadAsync(objects, cache.ChunkBytes, 1)),
            () => SecondsAsync(() => DownloadAsync(objects, cache.ChunkBytes, atOnce)),
            () => FetchLocalAsync(batches * RecordsPerBatch));
        double total = batches * batch.Length / 1e6;
        Print("cold read, MB/s; the store, one range at a time", total / seconds[0], total / seconds[1]);
        Print($"cold read, MB/s; the store, {atOnce} ranges at a time", total / seconds[0], total / seconds[2]);
        Print("cold read, MB/s; an untiered topic in the page cache", total / seconds[0], total / seconds[3]);
    }

    /// <summary>The restart empties the cache.</summary>
    private async Task<double> FetchColdAsync(long end)
    {
        await cluster.RestartAsync();
        await using var reader = await PartitionCalls.ConnectAsync(cluster, "cold");
        await UntilAsync(reader, ListOffsetsTimestamp.LatestTiered, end - 1);
        return await SecondsAsync(() => FetchAsync(reader, end));
    }

    private async Task<double> FetchLocalAsync(long end)
    {
        await using var reader = await PartitionCalls.ConnectAsync(cluster, "local");
        return await SecondsAsync(() => FetchAsync(reader, end));
    }

    private static async Task FetchAsync(PartitionCalls reader, long end)
    {
        for (long offset = 0; offset < end;)
        {
            offset = await reader.FetchAsync(offset);
        }
    }

    private Task DownloadAsync(List<ListedObject> objects, int rangeBytes, int atOnce)
    {
        (string Key, long Position)[] ranges =
        [
            .. objects.SelectMany(stored =>
                Enumerable.Range(0, (int)((stored.Size + rangeBytes - 1) / rangeBytes)).Select(i => (stored.Key, (long)i * rangeBytes))),
        ];
        int taken = -1;
        return Task.WhenAll(Enumerable.Range(0, atOnce).Select(async _ =>
        {
            byte[] buffer = new byte[rangeBytes];
            while (Interlocked.Increment(ref taken) is var next && next < ranges.Length)
            {
                await store.ReadInPlaceAsync(ranges[next].Key, ranges[next].Position, buffer, default);
            }
        }));
    }

    /// <summary>Both topics roll and delete their local segments alike, so only the uploads differ.</summary>
    private async Task ProduceAsync(TimeSpan time)
    {
        string bytes = $"{16 * Mebibyte}";
        await cluster.CreateTopicAsync("uploaded", 1, ("segment.bytes", bytes), ("local.retention.bytes", bytes), ("remote.storage.enable", "true"));
        await cluster.CreateTopicAsync("plain", 1, ("segment.bytes", bytes), ("retention.bytes", bytes));
        double[] p99 = await MediansAsync(() => LatencyAsync("uploaded", time), () => LatencyAsync("plain", time));
        Print("p99 of a producer at about 30 MB/s, ms; without uploads", p99[0], p99[1]);
    }

    private async Task<double> LatencyAsync(string topic, TimeSpan time)
    {
        // The uploads of the case before must not count.
        await Task.Delay(TimeSpan.FromSeconds(1), Time);
        await using var writer = await PartitionCalls.ConnectAsync(cluster, topic);
        byte[] batch = BatchOf(15, 1000);
        List<double> latencies = [];
        for (long began = Time.GetTimestamp(); Time.GetElapsedTime(began) is var elapsed && elapsed < time;)
        {
            if (latencies.Count > elapsed.TotalSeconds * 2000)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(1), Time);
                continue;
            }

            latencies.Add(await SecondsAsync(() => writer.ProduceAsync(batch)) * 1000);
        }

        return latencies.Order().ElementAt(latencies.Count * 99 / 100);
    }

    /// <summary>Records one remote segment for each record of a log. Their objects do not exist, and nothing here reads them.</summary>
    private async Task LoadAsync(int segments)
    {
        const int AtOnce = 1000;
        await cluster.CreateTopicAsync("many", 1, ("remote.storage.enable", "true"), ("retention.ms", "-1"));
        await using (var writer = await PartitionCalls.ConnectAsync(cluster, "many"))
        {
            for (int written = 0; written < segments; written += AtOnce)
            {
                await writer.ProduceAsync(BatchOf(Math.Min(AtOnce, segments - written), 1));
            }
        }

        double[] before = await MediansAsync(() => RestartAsync(-1));

        // Without a restart in between, because a broker that has stopped stays in memory for a while.
        await Task.Delay(StoppedBrokerLifetime, Time);
        long bytes = -GC.GetTotalMemory(forceFullCollection: true);
        PartitionLog log = cluster.Broker.Partitions.FindTopic("many", Guid.Empty)!.Find(0)!.Log!;
        await using (var writer = await PartitionCalls.ConnectAsync(cluster, RemoteMetadataRecords.Topic))
        {
            foreach (int[] offsets in Enumerable.Range(0, segments).Chunk(AtOnce))
            {
                await writer.ProduceAsync(MetadataOf(log, offsets));
            }
        }

        await using (var calls = await PartitionCalls.ConnectAsync(cluster, "many"))
        {
            await UntilAsync(calls, ListOffsetsTimestamp.LatestTiered, segments - 1);
        }

        bytes += GC.GetTotalMemory(forceFullCollection: true);
        double[] after = await MediansAsync(() => RestartAsync(segments - 1));
        Print($"added to a start by {segments} remote segments, s", after[0] - before[0]);
        Print("their memory, MB", bytes / 1e6);
    }

    private static byte[] MetadataOf(PartitionLog log, int[] offsets)
    {
        var partition = new RemotePartition(log.TopicPartition.Topic, log.TopicId, 0);
        long now = Time.GetUtcNow().ToUnixTimeMilliseconds();
        using var builder = new RecordBatchBuilder();
        foreach (int offset in offsets)
        {
            var segment = new RemoteSegment
            {
                Partition = partition,
                Id = new Guid(offset, 1, 0, new byte[8]),
                StartOffset = offset,
                EndOffset = offset,
                Epochs = [new EpochEntry(log.Epochs.EpochOf(offset), offset)],
                SizeInBytes = 1 << 30,
                MaxTimestampMs = now,
                TxnIndexEmpty = true,
            };
            builder.Append(now, null, RemoteMetadataRecords.Added(segment));
            builder.Append(now, null, RemoteMetadataRecords.Updated(segment with { State = RemoteSegmentState.CopyFinished }));
        }

        return builder.ToArray();
    }

    /// <summary>Returns the seconds from the start until the broker knows the highest tiered offset.</summary>
    private async Task<double> RestartAsync(long highestOffset)
    {
        await cluster.StopAsync();
        return await SecondsAsync(async () =>
        {
            await cluster.StartAgainAsync();
            await using var calls = await PartitionCalls.ConnectAsync(cluster, "many");
            await UntilAsync(calls, ListOffsetsTimestamp.LatestTiered, highestOffset);
        });
    }

    private static async Task UntilAsync(PartitionCalls calls, long query, long offset)
    {
        for (long began = Time.GetTimestamp(); await calls.OffsetAsync(query) != offset;)
        {
            if (Time.GetElapsedTime(began) > MaxWait)
            {
                throw new TimeoutException($"ListOffsets {query} did not reach {offset}. Check that the store can be written.");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(10), Time);
        }
    }
}
