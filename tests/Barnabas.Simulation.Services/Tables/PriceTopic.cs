using Barnabas.Client;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Testing;

namespace Barnabas.Simulation.Services.Tables;

/// <summary>The compacted topic of the tables: writes to it, and reads what it really has.</summary>
internal sealed class PriceTopic(KafkaCluster kafka, Random random)
{
    public const string Name = "prices";
    public const string Unreadable = "unreadable";
    public const string Aborted = "aborted";
    public const string Compacted = "compact,delete";
    public const int RetentionMs = 600_000;

    /// <summary>The keys that are never deleted.</summary>
    public static readonly string[] Permanent = [.. Enumerable.Range(0, 20).Select(static key => $"permanent {key}")];

    private readonly HashSet<(string Key, int Partition)> _written = [];
    private long _timestamp;

    public int Partitions { get; private set; }

    public TopicPartition[] All => [.. Enumerable.Range(0, Partitions).Select(static partition => new TopicPartition(Name, partition))];

    /// <summary>Two replicas of which one suffices, so that an unclean election is possible while a majority of the nodes runs.</summary>
    public async Task CreateAsync(string policy = Compacted)
    {
        Partitions = random.Next(1, 4);
        _written.Clear();
        var topic = new NewTopic(Name, Partitions, 2);
        Dictionary<string, string> settings = new()
        {
            ["cleanup.policy"] = policy,
            ["min.insync.replicas"] = "1",
            ["segment.ms"] = "200",
            ["min.cleanable.dirty.ratio"] = "0",
            ["delete.retention.ms"] = $"{RetentionMs}",
        };
        (await kafka.Admin.CreateTopicsAsync([topic with { Configs = topic.Configs.AddRange(settings) }])).EnsureSuccess();
    }

    public async Task GrowAsync()
    {
        Partitions += random.Next(1, 3);
        (await kafka.Admin.CreatePartitionsAsync(new Dictionary<string, NewPartitions> { [Name] = new(Partitions) })).EnsureSuccess();
    }

    public Task KeepTombstonesAsync(int ms) => SetAsync("delete.retention.ms", $"{ms}");

    public async Task SetAsync(string key, string value) => (await kafka.Admin.IncrementalAlterConfigsAsync(
        new Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>>
        {
            [ConfigResource.Topic(Name)] = [ConfigAlteration.Set(key, value)],
        })).EnsureSuccess();

    /// <summary>Random values, tombstones and unreadable values.</summary>
    public (string Key, string? Value)[] Draft(int count) =>
    [
        .. Enumerable.Range(0, count).Select<int, (string, string?)>(_ => random.Next(10) switch
        {
            0 => (Permanent[random.Next(Permanent.Length)], $"{random.Next()}"),
            1 => ($"key {random.Next(200)}", Unreadable),
            2 or 3 => ($"key {random.Next(200)}", null),
            _ => ($"key {random.Next(200)}", $"{random.Next()}"),
        }),
    ];

    public async Task<RecordMetadata[]> WriteAsync(IEnumerable<(string Key, string? Value)> records, int? partition = null)
    {
        await using KafkaProducer<string, string?> producer = kafka.CreateProducer<string, string?>(new() { MetadataMaxAgeMs = 200 });
        return await WriteAsync(producer, records, partition);
    }

    /// <summary>A key is deleted in every partition that has had it, as the manual advises.</summary>
    public Task<RecordMetadata[]> WriteAsync(
        KafkaProducer<string, string?> producer, IEnumerable<(string Key, string? Value)> records, int? partition = null)
    {
        List<Task<RecordMetadata>> sends = [];
        foreach (var (key, value) in records)
        {
            int home = partition ?? (key.Sum(static character => character) % Partitions);
            _written.Add((key, home));
            foreach (int target in Enumerable.Range(0, Partitions).Where(one => one == home || (value is null && _written.Contains((key, one)))))
            {
                sends.Add(producer.SendAsync(new(Name, target, NextTimestamp(), key, value)));
            }
        }

        return Task.WhenAll(sends);
    }

    /// <summary>Deletes a key in only one partition, as a writer with another partitioner does.</summary>
    public async Task DeleteInAsync(string key, int partition)
    {
        await using KafkaProducer<string, string?> producer = kafka.CreateProducer<string, string?>(new() { MetadataMaxAgeMs = 200 });
        await producer.SendAsync(new(Name, partition, NextTimestamp(), key, null));
    }

    public async Task<IReadOnlyDictionary<TopicPartition, long>> EndsAsync()
    {
        await using var consumer = kafka.CreateConsumer<string, string?>(new ConsumerOptions { IsolationLevel = IsolationLevel.ReadUncommitted });
        return await consumer.EndOffsetsAsync(All);
    }

    /// <summary>All committed records. It waits for the markers of the transactions that have ended.</summary>
    public async Task<List<ConsumerRecord<string, string?>>> ReadAsync()
    {
        var ends = await EndsAsync();
        await using var consumer = kafka.CreateConsumer<string, string?>(
            new ConsumerOptions { AutoOffsetReset = AutoOffsetReset.Earliest, IsolationLevel = IsolationLevel.ReadCommitted });
        using var bound = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        consumer.Assign(All);
        List<ConsumerRecord<string, string?>> records = [];
        foreach (var (partition, end) in ends)
        {
            while (await consumer.PositionAsync(partition) < end)
            {
                records.AddRange(await consumer.PollAsync(TimeSpan.FromMilliseconds(50), bound.Token));
            }
        }

        return records;
    }

    /// <summary>What a table should have. Every record has a later timestamp than the one before.</summary>
    public async Task<Dictionary<string, string>> ContentAsync() => (await ReadAsync())
        .GroupBy(static record => record.Key, static (_, records) => records.MaxBy(static record => record.Timestamp)!)
        .Where(static record => record.Value is not null)
        .ToDictionary(static record => record.Key, static record => record.Value!);

    private long NextTimestamp()
    {
        _timestamp = Math.Max(_timestamp + 1, kafka.Time.GetUtcNow().ToUnixTimeMilliseconds());
        return _timestamp;
    }
}
