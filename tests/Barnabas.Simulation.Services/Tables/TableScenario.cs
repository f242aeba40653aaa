using System.Diagnostics;
using Barnabas.Client;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Records;
using Barnabas.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Simulation.Services.Tables;

/// <summary>Runs tables through faults in a random order, and compares them with the log after each.</summary>
internal sealed class TableScenario(int seed, int slowdown, TextWriter trace) : IAsyncDisposable
{
    private readonly Random _random = new(seed);
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly List<Observer> _observers = [];
    private KafkaCluster _kafka = null!;
    private PriceTopic _topic = null!;

    public string Phase { get; private set; } = "the start";

    public int Keys { get; private set; }

    private static IEnumerable<(string, string?)> PermanentKeys => PriceTopic.Permanent.Select(static key => (key, (string?)"0"));

    public async Task RunAsync(TableStep[] steps)
    {
        Dictionary<string, string> settings = new()
        {
            ["auto.create.topics.enable"] = "false",
            ["log.cleaner.backoff.ms"] = "100",
            ["broker.session.timeout.ms"] = $"{6000 * slowdown}",
        };
        _kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { Brokers = 3, InMemoryDisk = true, Seed = seed, Configuration = settings });
        _topic = new(_kafka, _random);
        await _topic.CreateAsync();
        await _topic.WriteAsync([.. PermanentKeys, .. _topic.Draft(300)]);
        _observers.AddRange(Observe(), Observe());
        await CompareAsync();

        TableStep[] order = [.. steps];
        _random.Shuffle(order);
        foreach (TableStep step in order)
        {
            Phase = $"{step}";
            trace.WriteLine($"{_clock.Elapsed.TotalSeconds,6:0.0} {step}");
            await RunAsync(step);
            await CompareAsync();
            await WriteAndWaitAsync();
            await CatchUpAsync();

            // One table lives through all steps, and the other through one.
            await _observers[1].DisposeAsync();
            _observers[1] = Observe();
            await CompareAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (Observer observer in _observers)
        {
            await observer.DisposeAsync();
        }

        if (_kafka is not null)
        {
            await _kafka.DisposeAsync();
        }
    }

    private Task RunAsync(TableStep step) => step switch
    {
        TableStep.Transact => TransactAsync(),
        TableStep.Failover => FailOverAsync(),
        TableStep.Grow => GrowAsync(),
        TableStep.DeleteRecords => DeleteRecordsAsync(),
        TableStep.Recreate => RecreateAsync(),
        TableStep.Mistake => MistakeAsync(),
        TableStep.Repartition => RepartitionAsync(),
        TableStep.Compact => CompactAsync(),
        TableStep.Truncate => TruncateAsync(),
        _ => throw new ArgumentOutOfRangeException(nameof(step)),
    };

    private async Task TransactAsync()
    {
        await using var producer = _kafka.CreateProducer<string, string?>(new() { TransactionalId = "prices" });
        await producer.InitTransactionsAsync();
        for (int round = 0; round < 4; round++)
        {
            bool commits = _random.Next(2) == 0;
            await using var transaction = producer.BeginTransaction();
            await _topic.WriteAsync(producer, _topic.Draft(30).Select(record => commits ? record : (record.Key, PriceTopic.Aborted)));
            await _topic.WriteAsync(_topic.Draft(10));
            await (commits ? transaction.CommitAsync() : transaction.AbortAsync());
        }
    }

    private async Task FailOverAsync()
    {
        KafkaNode leader = await _kafka.LeaderAsync(_topic.All[_random.Next(_topic.Partitions)]);
        await InSyncAsync();
        Task written = _topic.WriteAsync(_topic.Draft(300));
        await leader.KillAsync();
        await written;
        await WriteAndWaitAsync();
        await leader.StartAgainAsync();
    }

    private async Task GrowAsync()
    {
        await _topic.GrowAsync();
        await _topic.WriteAsync(_topic.Draft(300));
    }

    private async Task DeleteRecordsAsync()
    {
        var ends = await _topic.EndsAsync();
        await _topic.WriteAsync([.. PermanentKeys, .. _topic.Draft(100)]);
        (await _kafka.Admin.DeleteRecordsAsync(ends)).EnsureSuccess();
    }

    /// <summary>The tables have to see the new topic while it lacks the permanent keys.</summary>
    private async Task RecreateAsync()
    {
        string[] others = [.. (await _topic.ContentAsync()).Keys.Except(PriceTopic.Permanent)];
        (await _kafka.Admin.DeleteTopicsAsync([PriceTopic.Name])).EnsureSuccess();
        await _topic.CreateAsync();
        await _topic.WriteAsync(others.Select(static key => (key, (string?)"refilled")));
        await UntilAsync(() => _observers.TrueForAll(static one => one.Table.Status.Problem?.Contains("fewer keys") == true)
            ? null
            : "a table does not wait for the new topic to fill");
        await _topic.WriteAsync(PermanentKeys);
    }

    /// <summary>The new topic has more keys than the old one, but is not compacted, and lacks the permanent keys.</summary>
    private async Task MistakeAsync()
    {
        int keys = (await _topic.ContentAsync()).Count;
        (await _kafka.Admin.DeleteTopicsAsync([PriceTopic.Name])).EnsureSuccess();
        await _topic.CreateAsync(policy: "delete");
        await _topic.WriteAsync(Enumerable.Range(0, keys + 1).Select(static key => ($"key {key}", (string?)"mistaken")));
        await UntilAsync(() => _observers.TrueForAll(static one => one.Table.Status.Problem?.Contains("barnabas undo") == true)
            ? null
            : "a table does not report that the new topic is not compacted");
        await _topic.WriteAsync(PermanentKeys);
        await _topic.SetAsync("cleanup.policy", PriceTopic.Compacted);
    }

    /// <summary>Keys are deleted in other partitions than they were written to. A running and a new table name them for the repair.</summary>
    private async Task RepartitionAsync()
    {
        await _topic.GrowAsync();
        string[] keys = [.. Enumerable.Range(0, _random.Next(1, 6)).Select(static key => $"moved {key}")];
        foreach (string key in keys)
        {
            int home = _random.Next(_topic.Partitions);
            await _topic.WriteAsync([(key, "hidden")], home);
            await _topic.DeleteInAsync(key, (home + _random.Next(1, _topic.Partitions)) % _topic.Partitions);
        }

        await _observers[1].DisposeAsync();
        _observers[1] = Observe();
        await CheckConflictsAsync(keys);
        foreach (var (key, partitions) in _observers[_random.Next(2)].Table.GetConflicts())
        {
            foreach (int partition in partitions)
            {
                await _topic.DeleteInAsync(key, partition);
            }
        }
    }

    /// <summary>Tombstones come and go while the tables are stalled, for what is more than the retention on their clocks.</summary>
    private async Task CompactAsync()
    {
        string[] doomed = [.. (await _topic.ContentAsync()).Keys.Except(PriceTopic.Permanent).Take(20)];
        _observers.ForEach(static observer => observer.IsStalled = true);
        await FillAsync();
        await _topic.WriteAsync(doomed.Select(static key => (key, (string?)null)));
        await _topic.KeepTombstonesAsync(0);
        await UntilAsync(async () =>
        {
            await FillAsync();
            return (await _topic.ReadAsync()).Exists(record => doomed.Contains(record.Key)) ? "compaction leaves the tombstones" : null;
        });
        await _topic.KeepTombstonesAsync(PriceTopic.RetentionMs);
        foreach (Observer observer in _observers)
        {
            observer.Time.Advance(TimeSpan.FromMilliseconds(PriceTopic.RetentionMs));
            observer.IsStalled = false;
        }

        Task FillAsync() => Task.WhenAll(_topic.All.Select(one => _topic.WriteAsync([($"filler {one}", "0")], one.Partition)).ToList());
    }

    /// <summary>The tables read records that only the leader has, and then the other replica is elected.</summary>
    private async Task TruncateAsync()
    {
        TopicPartition partition = _topic.All[0];
        await InSyncAsync();
        KafkaNode leader = await _kafka.LeaderAsync(partition);
        TopicDescription topic = (await _kafka.Admin.DescribeTopicsAsync([PriceTopic.Name]))[PriceTopic.Name].Value;
        KafkaNode follower = _kafka.Node(topic.Partitions[0].Replicas.Single(replica => replica.Id != leader.Id).Id);
        await follower.StopAsync();
        await _topic.WriteAsync(_topic.Draft(50).Where(static record => record.Value is not null).Append(("lost", "0")), partition: 0);
        await CompareAsync();

        await leader.StopAsync();
        await follower.StartAgainAsync();
        await UntilAsync(async () =>
        {
            var error = (await _kafka.Admin.ElectLeadersAsync(ElectionType.Unclean, [partition]))[partition].Error;
            return error is { Code: not Protocol.Errors.ErrorCode.ElectionNotNeeded } refusal ? refusal.Message : null;
        });
        await leader.StartAgainAsync();
        await UntilAsync(async () => (await _topic.ContentAsync()).ContainsKey("lost") ? "the election has lost no record" : null);
    }

    private Task InSyncAsync() => UntilAsync(async () =>
    {
        TopicDescription topic = (await _kafka.Admin.DescribeTopicsAsync([PriceTopic.Name]))[PriceTopic.Name].Value;
        return topic.Partitions.All(static partition => partition.InSyncReplicas.Length == 2) ? null : "a replica stays out of sync";
    });

    private async Task WriteAndWaitAsync()
    {
        string value = $"{_random.Next()}";
        RecordMetadata[] sent = await _topic.WriteAsync([.. _topic.Draft(50), ("awaited", value)]);
        foreach (Observer observer in _observers)
        {
            await observer.Table.WaitForAsync(sent[^1]);
            if (observer.Table.GetValueOrDefault("awaited") != value)
            {
                throw new BrokenRuleException($"a table lacks {sent[^1]} after waiting for it");
            }
        }
    }

    /// <summary>The tables do not know what was written.</summary>
    private async Task CatchUpAsync()
    {
        string value = $"{_random.Next()}";
        await _topic.WriteAsync([.. _topic.Draft(50), ("awaited", value)]);
        await CheckConflictsAsync([]);
        if (_observers.Exists(observer => observer.Table.GetValueOrDefault("awaited") != value))
        {
            throw new BrokenRuleException("a table lacks an earlier record after catching up");
        }
    }

    private Task CheckConflictsAsync(string[] expected) => Task.WhenAll(_observers.Select(async observer =>
    {
        await observer.Table.WaitUntilCurrentAsync();
        string[] found = [.. observer.Table.GetConflicts().Keys.Order()];
        if (!found.SequenceEqual(expected) || (found.Length > 0 && observer.Table.Status.Problem is null))
        {
            throw new BrokenRuleException(
                $"a table has the conflicts [{string.Join(", ", found)}] instead of [{string.Join(", ", expected)}], or reports no problem");
        }
    }));

    private async Task CompareAsync()
    {
        Dictionary<string, string> log = await _topic.ContentAsync();
        Keys = log.Count;
        await UntilAsync(() => _observers.Select(observer => observer.Compare(log)).FirstOrDefault(static error => error is not null));
    }

    private Observer Observe() => new(new ConsumerOptions
    {
        BootstrapServers = _kafka.BootstrapServers,
        MetadataMaxAgeMs = 300,
        MaxPollRecords = _random.Next(1, 100),
        Logging = NullLoggerFactory.Instance,
    });

    private Task UntilAsync(Func<string?> findError) => UntilAsync(() => Task.FromResult(findError()));

    private async Task UntilAsync(Func<Task<string?>> findError)
    {
        TimeSpan deadline = _clock.Elapsed + (TimeSpan.FromSeconds(45) * slowdown);
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (await findError() is { } error)
        {
            if (_clock.Elapsed > deadline)
            {
                throw new BrokenRuleException($"{error}. The tables say: [{string.Join(' ', _observers.Select(static one => one.Table.Status.Problem))}]");
            }

            await pace.WaitForNextTickAsync();
        }
    }
}
