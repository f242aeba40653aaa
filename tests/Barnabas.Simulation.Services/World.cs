using System.Diagnostics;
using System.Text.RegularExpressions;
using Barnabas.Client.Consuming;
using Barnabas.Client.Outbox;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Testing;

namespace Barnabas.Simulation.Services;

/// <summary>Three brokers, a database, and the instances of an application with their supervisor.</summary>
internal sealed class World(int seed, int slowdown, TextWriter trace) : IAsyncDisposable
{
    /// <summary>Below the clients' own timeouts, so that a service that waits for one of them fails the run.</summary>
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(55);

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("barnabas-services-");
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly KafkaOutbox<string?, string> _outbox = new();
    private readonly List<Task> _exits = [];
    private KafkaConsumer<string, string> _deadLetters = null!;

    public Random Random { get; } = new(seed);

    public int SessionMs => 6000 * slowdown;

    public int HeartbeatMs => 500 * slowdown;

    public bool HasClassicGroups => seed % 2 == 0;

    public Ledger Ledger { get; } = new();

    public KafkaCluster Kafka { get; private set; } = null!;

    public List<Instance> Instances { get; } = [];

    /// <summary>Releases the handlers that hang.</summary>
    public TaskCompletionSource Gate { get; set; } = new();

    public string Phase { get; set; } = "the start";

    public void Trace(string text) => trace.WriteLine($"{_clock.Elapsed.TotalSeconds,6:0.0} {text}");

    public ShopDb OpenDatabase() => new(_directory.FullName);

    public async Task StartAsync()
    {
        Dictionary<string, string> settings = new()
        {
            ["auto.create.topics.enable"] = "false",
            ["group.consumer.assignment.interval.ms"] = "0",
            // Brokers only stop cleanly here, so a busy machine should not look like a failed one.
            ["broker.session.timeout.ms"] = "60000",
            ["controller.quorum.fetch.timeout.ms"] = $"{SessionMs}",
            ["controller.quorum.request.timeout.ms"] = $"{SessionMs}",
        };
        foreach (string prefix in new[] { "group.consumer", "group.consumer.min", "group.share", "group.share.min" })
        {
            settings[$"{prefix}.session.timeout.ms"] = $"{SessionMs}";
            settings[$"{prefix}.heartbeat.interval.ms"] = $"{HeartbeatMs}";
        }

        var log = new SkipLog(this, "cluster", static () => true);
        Kafka = await KafkaCluster.StartAsync(
            new KafkaClusterOptions { Brokers = 3, InMemoryDisk = true, Seed = seed, Configuration = settings, Logging = log });
        _deadLetters = Kafka.CreateConsumer<string, string>(new ConsumerOptions
        {
            GroupId = "operator",
            AutoOffsetReset = AutoOffsetReset.Earliest,
            IsolationLevel = IsolationLevel.ReadCommitted,
            MetadataMaxAgeMs = 1000,
        });
        _deadLetters.Subscribe(new Regex("dead-letter$"));
        await using ShopDb database = OpenDatabase();
        await database.Database.EnsureCreatedAsync();
    }

    public async Task StartInstancesAsync(int count)
    {
        while (Instances.Count < count)
        {
            Instances.Add(await new Instance(this, $"instance-{Instances.Count}").StartAsync());
        }
    }

    public async Task StopInstancesAsync(bool isHurried = false)
    {
        await Task.WhenAll(Instances.Select(instance => instance.StopAsync(isHurried)));
        Instances.Clear();
    }

    /// <summary>Writes records with random keys. The producer is new, so that it knows all partitions.</summary>
    public async Task<Entry[]> SendAsync(string topic, int count, Behaviour behaviour = Behaviour.Succeeds, int? partition = null)
    {
        await using KafkaProducer<string, string> producer = Kafka.CreateProducer<string, string>();
        return await Task.WhenAll(Enumerable.Range(0, count).Select(async _ =>
        {
            Entry entry = Ledger.Add(topic, behaviour);
            RecordMetadata sent = await producer.SendAsync(new ProducerRecord<string, string>(topic, partition, null, NextKey(), entry.Value));
            entry.Place = ($"{sent.TopicPartition}", sent.Offset);
            return entry;
        }));
    }

    /// <summary>Records for the outbox, which the ledger expects from now on.</summary>
    public ProducerRecord<string?, string>[] Draft(string topic, int count, int? partition = null) =>
    [
        .. Enumerable.Range(0, count).Select(
            _ => new ProducerRecord<string?, string>(topic, partition, null, NextKey(), Ledger.Add(topic, Behaviour.Succeeds).Value)),
    ];

    public async Task SaveAsync(ProducerRecord<string?, string>[] records)
    {
        Random.Shuffle(records);
        await using ShopDb database = OpenDatabase();
        foreach (var record in records)
        {
            await _outbox.AddAsync(database, record);
        }

        await database.SaveChangesAsync();
    }

    public Task AccountedForAsync() => UntilAsync(() => Task.FromResult(Ledger.Missing()));

    public Task HealthyAsync() => UntilAsync(async () => await ComplaintsAsync() is { Length: > 0 } ? "the services do not recover" : null);

    public Task DegradedAsync(string cause) => UntilAsync(
        async () => (await ComplaintsAsync()).Contains(cause, StringComparison.Ordinal) ? null : $"no health check says '{cause}'",
        TimeSpan.FromSeconds(30));

    /// <summary>Waits until nothing is wrong. Meanwhile it reads the dead letters, and restarts the instances that have crashed.</summary>
    /// <exception cref="BrokenRuleException">It stays wrong, or a service has stopped.</exception>
    public async Task UntilAsync(Func<Task<string?>> findError, TimeSpan? bound = null)
    {
        TimeSpan deadline = _clock.Elapsed + ((bound ?? Bound) * slowdown);
        while (true)
        {
            await SuperviseAsync();
            if (await findError() is not { } error)
            {
                return;
            }

            if (_clock.Elapsed > deadline)
            {
                throw new BrokenRuleException($"{error}. The health checks say: [{await ComplaintsAsync()}]");
            }

            foreach (var letter in await _deadLetters.PollAsync(TimeSpan.FromMilliseconds(HeartbeatMs)))
            {
                Entry entry = Ledger[letter.Value];
                if (entry.Behaviour is Behaviour.Succeeds or Behaviour.NeedsDatabase
                    && letter.Headers.GetText("barnabas-exception-type") != typeof(TimeoutException).FullName)
                {
                    throw new BrokenRuleException($"{entry} is a good record, but was moved to {letter.Topic}");
                }

                entry.SettledBy[letter.Headers.GetText("barnabas-group")!] = true;
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Instances.Select(static instance => instance.KillAsync()));
        await Task.WhenAll([StopInstancesAsync(), .. _exits]);
        if (Kafka is not null)
        {
            await _deadLetters.CloseAsync(TimeSpan.Zero);
            await Kafka.DisposeAsync();
        }

        _directory.Delete(recursive: true);
    }

    private string NextKey() => $"key {Random.Next(1000)}";

    private async Task<string> ComplaintsAsync() =>
        string.Join(' ', await Task.WhenAll(Instances.Select(static instance => instance.ComplaintsAsync()))).Trim();

    private async Task SuperviseAsync()
    {
        for (int i = 0; i < Instances.Count; i++)
        {
            Instance instance = Instances[i];
            if (instance.IsDead)
            {
                Trace($"{instance.Name} has crashed");
                _exits.Add(instance.StopAsync());
                Instances[i] = await new Instance(this, instance.Name).StartAsync();
            }
            else if (instance.Failure is { } failure)
            {
                throw new BrokenRuleException($"a service of {instance.Name} has stopped: {failure.InnerException}");
            }
        }
    }
}
