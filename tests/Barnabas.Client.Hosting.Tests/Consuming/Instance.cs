using System.Collections.Concurrent;
using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Client.Serialization;
using Barnabas.Network.Connecting;
using Barnabas.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Hosting.Tests.Consuming;

/// <summary>
/// One instance of an application with a hosted consumer. To the brokers, <see cref="KillAsync"/> looks like the death of its process. It is a static member,
/// so that its successor takes over without waiting for the session to end.
/// </summary>
internal sealed class Instance(KafkaCluster kafka, string group, string member = "first") : IAsyncDisposable, IBrokerDialer, ILoggerProvider, ILogger
{
    public const string Name = "service";

    public static readonly TimeSpan StallTime = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly List<KafkaConnection> _connections = [];
    private IHost? _host;
    private bool _isDead;

    public Dictionary<string, string> Settings { get; init; } = kafka.ClientProperties();

    public Func<ConsumerOptions, ConsumerOptions> Consumer { get; init; } = static options => options;

    /// <summary>Null leaves <c>auto.offset.reset</c> unset.</summary>
    public AutoOffsetReset? Reset { get; init; } = AutoOffsetReset.Earliest;

    /// <summary>Makes the service exactly-once.</summary>
    public Func<ProducerOptions, ProducerOptions>? Transactions { get; init; }

    /// <summary>The address of a broker to which this instance cannot connect.</summary>
    public string? Unreachable { get; set; }

    public ConcurrentQueue<string> Log { get; } = [];

    /// <summary>Runs before each warning is logged.</summary>
    public Action<EventId>? OnLog { get; init; }

    public IHost Host => _host!;

    public IKafkaProducer<string, string> Producer => Host.Services.GetRequiredService<IKafkaProducer<string, string>>();

    public ConsumerServiceControl Control => Host.Services.GetRequiredKeyedService<ConsumerServiceControl>(Name);

    /// <summary>Completes when the consumer has stopped, with its failure if it has one.</summary>
    public Task Ended => Host.Services.GetServices<IHostedService>().OfType<BackgroundService>().Single().ExecuteTask!.WaitAsync(Cluster.Bound);

    public static ConsumerServiceOptions Reading(string topic) => new()
    {
        Topics = [topic],
        Name = Name,
        RetryPause = TimeSpan.FromMilliseconds(1),
        RetryPauseMax = TimeSpan.FromMilliseconds(100),
        StallTime = StallTime,
    };

    public Task<Instance> StartAsync(ConsumerServiceOptions service, Func<ConsumerRecord<string, string>, CancellationToken, Task> handle) =>
        StartAsync<string>(service, handlers => handlers.Handle((record, _, cancellation) => handle(record, cancellation)));

    public Task<Instance> StartAsync<TValue>(
        ConsumerServiceOptions service, Action<ConsumerServiceBuilder<string, TValue>> add, Action<IServiceCollection>? more = null) =>
        StartAsync(services =>
        {
            add(services.AddKafkaConsumerService<string, TValue>(WithProducer(service), Configure));
            more?.Invoke(services);
        });

    public Task<Instance> StartBatchesAsync(
        ConsumerServiceOptions service, Func<ConsumerRecords<string, string>, CancellationToken, Task> handle, Func<Exception, AfterFailure>? answer = null) =>
        StartAsync(services => services
            .AddSingleton(new Batches(handle, answer ?? (static _ => AfterFailure.Stop)))
            .AddKafkaConsumerService<string, string>(WithProducer(service), Configure)
            .HandleBatches<Batches>());

    public Task<Instance> StartBatchesAsync<THandler, TValue>(ConsumerServiceOptions service, THandler handler, IDeserializer<TValue> values)
        where THandler : class, IBatchHandler<string, TValue> =>
        StartAsync(services => services
            .AddSingleton(handler)
            .AddKafkaConsumerService<string, TValue>(WithProducer(service), options => Configure(options) with { ValueDeserializer = values })
            .HandleBatches<THandler>());

    /// <summary>Starts a service of any kind. A handler of batches is called with each record in turn.</summary>
    public Task<Instance> StartAsync(
        ServiceKind kind,
        string topic,
        Func<ConsumerRecord<string, string>, CancellationToken, Task> handle,
        Action<ConsumerServiceBuilder<string, string>>? more = null) => StartAsync(services =>
    {
        ConsumerServiceOptions service = WithProducer(Reading(topic)) with { DeadLetters = kind != ServiceKind.Batches };
        QueueServiceOptions queue = new() { Topics = [topic], DeadLetters = true, DeadLetterAfter = 1, RetryPause = TimeSpan.Zero, StallTime = StallTime };
        var builder = kind == ServiceKind.Queue
            ? services.AddKafkaQueueService<string, string>(queue, options => options with { GroupId = group, Dialer = this })
            : services.AddKafkaConsumerService<string, string>(service, Configure);
        if (kind == ServiceKind.Queue && Reset is { } reset)
        {
            builder.DeclareGroup(("share.auto.offset.reset", $"{reset}"));
        }

        more?.Invoke(builder);
        if (kind != ServiceKind.Batches)
        {
            builder.Handle((record, _, cancellation) => handle(record, cancellation));
            return;
        }

        services.AddSingleton(new Batches(HandleEachAsync, static _ => AfterFailure.Skip));
        builder.HandleBatches<Batches>();

        async Task HandleEachAsync(ConsumerRecords<string, string> records, CancellationToken cancellation)
        {
            foreach (var record in records)
            {
                await handle(record, cancellation);
            }
        }
    });

    public Task LogsAsync(string text) => Poll.UntilAsync($"the log says: {text}", Cluster.Bound, () => Log.Any(line => line.Contains(text)));

    public async Task<HealthReportEntry> HealthAsync() =>
        (await Host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["kafka-consumers"];

    public Task HealthIsAsync(HealthStatus status, string text = "") => Poll.UntilAsync(
        $"the service is {status}: {text}",
        Cluster.Bound,
        async () => await HealthAsync() is var health && health.Status == status && health.Description!.Contains(text));

    /// <summary>A side effect of a handler. A dead process has none.</summary>
    public void Do(Action effect)
    {
        lock (_gate)
        {
            if (!_isDead)
            {
                effect();
            }
        }
    }

    public async Task KillAsync()
    {
        KafkaConnection[] open;
        lock (_gate)
        {
            (_isDead, open) = (true, [.. _connections]);
        }

        await Task.WhenAll(open.Select(static connection => connection.DisposeAsync().AsTask()));
    }

    public Task StopAsync() => Host.StopAsync().WaitAsync(Cluster.Bound);

    public async ValueTask DisposeAsync()
    {
        if (_host is not null)
        {
            using var bound = new CancellationTokenSource(_isDead ? TimeSpan.Zero : Cluster.Bound);
            await _host.StopDespiteFailureAsync(bound.Token);
            if (_isDead && Transactions is not null)
            {
                await Producer.CloseAsync(TimeSpan.Zero);
            }

            await ((IAsyncDisposable)_host).DisposeAsync();
        }
    }

    async Task<KafkaConnection> IBrokerDialer.ConnectAsync(string host, int port, KafkaConnectionOptions options, CancellationToken cancellation)
    {
        if ($"{host}:{port}" == Unreachable)
        {
            throw new IOException("No route to the host.");
        }

        KafkaConnection connection = await KafkaConnection.ConnectAsync(host, port, options, TimeProvider.System, cancellation);
        lock (_gate)
        {
            if (!_isDead)
            {
                _connections.Add(connection);
                return connection;
            }
        }

        await connection.DisposeAsync();
        throw new IOException("The process is dead.");
    }

    ILogger ILoggerProvider.CreateLogger(string categoryName) => this;

    void IDisposable.Dispose() => Log.Enqueue("closed");

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    void ILogger.Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        OnLog?.Invoke(eventId);
        Log.Enqueue($"{formatter(state, exception)} {exception?.Message}".TrimEnd());
    }

    public async Task<Instance> StartAsync(Action<IServiceCollection> add)
    {
        HostApplicationBuilder builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new());
        builder.Configuration.AddInMemoryCollection(Settings.Select(static pair => KeyValuePair.Create($"Kafka:{pair.Key}", (string?)pair.Value)));
        builder.Logging.AddProvider(this);
        builder.Services.AddKafkaDefaults(builder.Configuration.GetSection("Kafka")).AddHealthChecks().AddKafkaConsumers();
        if (Transactions is not null)
        {
            builder.Services.AddKafkaProducer<string, string>(options => Transactions(options with { TransactionalId = $"{group}-{member}", Dialer = this }));
        }

        add(builder.Services);
        _host = builder.Build();
        await _host.StartAsync().WaitAsync(Cluster.Bound);
        return this;
    }

    private ConsumerServiceOptions WithProducer(ConsumerServiceOptions service) =>
        Transactions is null ? service : service with { TransactionalProducer = _ => Producer };

    private ConsumerOptions WithReset(ConsumerOptions options) => Reset is { } reset ? options with { AutoOffsetReset = reset } : options;

    private ConsumerOptions Configure(ConsumerOptions options) => Consumer(WithReset(options) with
    {
        GroupId = group,
        GroupInstanceId = member,
        ClientId = group,
        HeartbeatIntervalMs = 200,
        Dialer = this,
    });

    private sealed class Batches(Func<ConsumerRecords<string, string>, CancellationToken, Task> handle, Func<Exception, AfterFailure> answer)
        : IBatchHandler<string, string>
    {
        public Task HandleAsync(ConsumerRecords<string, string> records, CancellationToken cancellation) => handle(records, cancellation);

        public ValueTask<AfterFailure> OnFailureAsync(
            ConsumerRecords<string, string> records, Exception failure, int attempt, CancellationToken cancellation) =>
            new(answer(failure));
    }
}
