using System.Collections.Concurrent;
using System.Diagnostics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Client.Serialization;
using Barnabas.Testing;

namespace Barnabas.Simulation.Services.Totals;

/// <summary>Three brokers, the instances of an application that keeps totals, their input, and their audits.</summary>
internal sealed class Bank : IAsyncDisposable
{
    /// <summary>Below <c>transaction.timeout.ms</c>, so that a service that waits for that timeout fails the run.</summary>
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(45);

    private readonly int _seed;
    private readonly int _slowdown;
    private readonly TextWriter _trace;
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly List<Task> _exits = [];
    private readonly int _maxPollRecords;
    private KafkaProducer<string, Payment>? _payer;

    public Bank(int seed, int slowdown, TextWriter trace)
    {
        _seed = seed;
        _slowdown = slowdown;
        _trace = trace;
        Random = new Random(seed);

        // The number of payments depends on the timing, so they must not draw from the numbers that choose the faults.
        Payments = new Payments(partitions: Random.Next(4, 8), new Random(Random.Next()));
        _maxPollRecords = Random.Next(20, 200);
    }

    public Random Random { get; }

    public Payments Payments { get; }

    public KafkaCluster Kafka { get; private set; } = null!;

    public List<Branch> Branches { get; } = [];

    public Dictionary<Style, Audit> Audits { get; } = [];

    /// <summary>The payments for which a service's handler has thrown.</summary>
    public ConcurrentDictionary<(Style Style, int Payment), bool> Failures { get; } = [];

    public string Phase { get; set; } = "the start";

    private int SessionMs => 6000 * _slowdown;

    private int HeartbeatMs => 500 * _slowdown;

    public void Trace(string text) => _trace.WriteLine($"{_clock.Elapsed.TotalSeconds,6:0.0} {text}");

    public async Task StartAsync()
    {
        Dictionary<string, string> settings = new()
        {
            ["auto.create.topics.enable"] = "false",
            ["broker.session.timeout.ms"] = $"{SessionMs}",
            ["group.consumer.assignment.interval.ms"] = "0",
            ["group.min.session.timeout.ms"] = $"{SessionMs}",
        };
        foreach (string prefix in new[] { "group.consumer", "group.consumer.min" })
        {
            settings[$"{prefix}.session.timeout.ms"] = $"{SessionMs}";
            settings[$"{prefix}.heartbeat.interval.ms"] = $"{HeartbeatMs}";
        }

        Kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { Brokers = 3, InMemoryDisk = true, Seed = _seed, Configuration = settings });
        await Kafka.CreateTopicAsync(Payments.Topic, Payments.Partitions);
        foreach (Style style in Style.All)
        {
            // The instances share the table's partitions, so one's open transaction hides the others' commits from all tables.
            int partitions = Random.Next(1, 4);
            await Kafka.CreateTopicAsync(style.Totals, partitions, ("cleanup.policy", "compact"));
            await Kafka.CreateTopicAsync(style.Receipts);
            Audits[style] = new Audit(style, Payments, Kafka, partitions);
        }

        _payer = Kafka.CreateProducer<string, Payment>(new ProducerOptions { ValueSerializer = Serializers.Json<Payment>() });
    }

    public ConsumerOptions InGroup(Style style, ConsumerOptions options)
    {
        options = options with
        {
            GroupId = style.Group,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            MaxPollRecords = _maxPollRecords,
            ValueDeserializer = Deserializers.Json<Payment>(),
        };
        return _seed % 2 == 0
            ? options with { GroupProtocol = GroupProtocol.Classic, SessionTimeoutMs = SessionMs, HeartbeatIntervalMs = HeartbeatMs }
            : options with { GroupProtocol = GroupProtocol.Consumer };
    }

    public Task PayAsync(bool failsOnce = false) => Payments.SendAsync(_payer!, failsOnce);

    public void Open(string name) => Branches.Add(new Branch(this, name));

    public void Kill(Branch branch)
    {
        Trace($"{branch.Name} is killed");
        branch.Kill();
        Branches.Remove(branch);
        _exits.Add(branch.StopAsync());
    }

    /// <summary>Waits until nothing is wrong, while payments keep coming.</summary>
    public Task UnderLoadUntilAsync(Func<Task<string?>> findError) => UntilAsync(async () =>
    {
        await PayAsync();
        return await findError();
    });

    public Task UnderLoadUntilAsync(Func<bool> isDone, string error) => UnderLoadUntilAsync(() => Task.FromResult(isDone() ? null : error));

    public async Task UnderLoadAsync(Task work, string error)
    {
        await UnderLoadUntilAsync(() => work.IsCompleted, error);
        await work;
    }

    /// <summary>Waits until the services' topics and all tables agree with the input, and all health checks pass.</summary>
    public Task BalancedAsync() => UntilAsync(async () =>
    {
        string?[] missing = await Task.WhenAll(Audits.Values.Select(static audit => audit.CompareAsync()));
        return missing.FirstOrDefault(static error => error is not null)
            ?? Branches.Select(Difference).FirstOrDefault(static error => error is not null)
            ?? (await ComplaintsAsync() is "" ? null : "the services do not recover");
    });

    /// <exception cref="BrokenRuleException">It stays wrong, or a service has stopped.</exception>
    public async Task UntilAsync(Func<Task<string?>> findError)
    {
        TimeSpan deadline = _clock.Elapsed + (Bound * _slowdown);
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(HeartbeatMs));
        while (true)
        {
            if (Branches.Find(static branch => branch.Failure is not null) is { } failed)
            {
                throw new BrokenRuleException($"{failed.Name} has stopped: {failed.Failure}");
            }

            if (await findError() is not { } error)
            {
                return;
            }

            if (_clock.Elapsed > deadline)
            {
                throw new BrokenRuleException($"{error}. The health checks say: [{await ComplaintsAsync()}]");
            }

            await pace.WaitForNextTickAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        Branches.ToList().ForEach(Kill);
        await Task.WhenAll(_exits);
        foreach (Audit audit in Audits.Values)
        {
            await audit.DisposeAsync();
        }

        await (_payer?.CloseAsync(TimeSpan.Zero) ?? Task.CompletedTask);
        if (Kafka is not null)
        {
            await Kafka.DisposeAsync();
        }
    }

    private string? Difference(Branch branch) => branch.HasStarted
        ? Style.All.Select(style => Audits[style].Difference($"{branch.Name}'s table of {style.Totals}", branch.TotalsOf(style)))
            .FirstOrDefault(static error => error is not null)
        : $"{branch.Name} does not start";

    private async Task<string> ComplaintsAsync() =>
        string.Join(' ', await Task.WhenAll(Branches.Select(static branch => branch.ComplaintsAsync()))).Trim();
}
