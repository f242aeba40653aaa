using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Barnabas.Client;
using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Outbox;
using Barnabas.Client.Producing;
using Barnabas.Network.Connecting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Barnabas.Simulation.Services;

/// <summary>
/// One process of an application, with three hosted consumers, two queue services and an outbox relay. Once it is killed, it
/// reaches neither the brokers nor the database, and its handlers and its log have no effect.
/// </summary>
internal sealed class Instance(World world, string name) : IBrokerDialer
{
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentQueue<KafkaConnection> _connections = [];
    private IHost _host = null!;
    private volatile bool _isDead;
    private int _jobs;

    public string Name => name;

    public bool IsDead => _isDead;

    /// <summary>How many jobs this process has finished.</summary>
    public int Jobs => Volatile.Read(ref _jobs);

    /// <summary>Why one of its services has stopped by itself; null if none has.</summary>
    public Exception? Failure => _host.Services.GetServices<IHostedService>().OfType<BackgroundService>()
        .Select(static service => service.ExecuteTask?.Exception).FirstOrDefault(failure => failure is not null && !_isDead);

    public async Task<Instance> StartAsync()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        IServiceCollection services = builder.Services;
        services.AddSingleton<ILoggerFactory>(new SkipLog(world, name, () => !_isDead));
        services.AddSingleton<IHostLifetime, NoSignals>();
        services.AddHealthChecks().AddKafkaConsumers().AddKafkaOutbox<ShopDb>();
        services.AddScoped(_ => _isDead ? throw new IOException("The process is dead.") : world.OpenDatabase());
        services.AddKafkaOutboxRelay<ShopDb>(new OutboxRelayOptions { LeaseTimeout = TimeSpan.FromMilliseconds(world.SessionMs), Producer = Connect });
        services.AddKafkaProducer<string, string>(options => Connect(options) with { TransactionalId = $"archive-{name}" });
        AddConsumer(services, new ConsumerServiceOptions { Name = "billing", Topics = ["orders", "late", "audit"], Concurrency = 4 });
        AddConsumer(services, new ConsumerServiceOptions
        {
            Name = "archive",
            Pattern = new Regex("^(orders|late|audit)"),
            HandlerTimeout = TimeSpan.FromSeconds(3),
            TransactionalProducer = static provider => provider.GetRequiredService<IKafkaProducer<string, string>>(),
        });
        services.AddSingleton(new Exporter(this))
            .AddKafkaConsumerService<string, string>(
                new ConsumerServiceOptions { Name = "export", Topics = ["orders", "late", "audit"], RetryPause = Backoff, RetryPauseMax = 10 * Backoff },
                options => WithProtocol(Connect(options)) with { GroupId = "export", MaxPollRecords = 10 })
            .PauseOn<SocketException>()
            .HandleBatches<Exporter>();
        AddQueue(services, new QueueServiceOptions { Name = "workers", Topics = ["jobs"], DeadLetterAfter = 2 });
        AddQueue(services, new QueueServiceOptions { Name = "mailers", Topics = ["mails"], Concurrency = 2, DeadLetters = false });
        _host = builder.Build();
        await _host.StartAsync();
        return this;
    }

    /// <summary>What the health checks that are not Healthy say.</summary>
    public async Task<string> ComplaintsAsync()
    {
        HealthReport report = await _host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        return string.Join(' ', report.Entries.Values.Where(static check => check.Status != HealthStatus.Healthy).Select(static check => check.Description));
    }

    public async Task KillAsync()
    {
        _isDead = true;
        while (_connections.TryDequeue(out KafkaConnection? connection))
        {
            await connection.DisposeAsync();
        }
    }

    /// <param name="isHurried">Whether the shutdown timeout expires at once, which cancels the handlers.</param>
    public async Task StopAsync(bool isHurried = false)
    {
        using var timeout = new CancellationTokenSource(_isDead || isHurried ? TimeSpan.Zero : TimeSpan.FromSeconds(15));
        await _host.StopAsync(timeout.Token).ConfigureAwait(_isDead ? ConfigureAwaitOptions.SuppressThrowing : ConfigureAwaitOptions.None);
        await KillAsync();
        await _host.Services.GetRequiredService<IKafkaProducer<string, string>>().CloseAsync(TimeSpan.Zero);
        await ((IAsyncDisposable)_host).DisposeAsync();
    }

    async Task<KafkaConnection> IBrokerDialer.ConnectAsync(string host, int port, KafkaConnectionOptions options, CancellationToken cancellation)
    {
        KafkaConnection connection = await KafkaConnection.ConnectAsync(host, port, options, TimeProvider.System, cancellation);
        _connections.Enqueue(connection);
        if (_isDead)
        {
            await KillAsync();
            throw new IOException("The process is dead.");
        }

        return connection;
    }

    private T Connect<T>(T options)
        where T : ClientOptions =>
        options with { BootstrapServers = world.Kafka.BootstrapServers, Dialer = this };

    private void AddConsumer(IServiceCollection services, ConsumerServiceOptions service) => services
        .AddKafkaConsumerService<string, string>(
            service with { DeadLetters = true, Retries = 1, RetryPause = Backoff, RetryPauseMax = 10 * Backoff },
            options => WithProtocol(Connect(options)) with { GroupId = service.Name, MaxPollRecords = 10 })
        .PauseOn<SocketException>()
        .Handle((record, _, cancellation) => HandleAsync(service.Name!, record.Value, cancellation));

    private ConsumerOptions WithProtocol(ConsumerOptions options) => world.HasClassicGroups
        ? options with { GroupProtocol = GroupProtocol.Classic, SessionTimeoutMs = world.SessionMs, HeartbeatIntervalMs = world.HeartbeatMs }
        : options with { GroupProtocol = GroupProtocol.Consumer };

    private void AddQueue(IServiceCollection services, QueueServiceOptions queue) => services
        .AddKafkaQueueService<string, string>(
            queue with { RetryPause = Backoff, HandlerTimeout = TimeSpan.FromSeconds(3) }, options => Connect(options) with { GroupId = queue.Name })
        .PauseOn<SocketException>()
        .Handle((record, _, cancellation) => HandleAsync(queue.Name!, record.Value, cancellation));

    private async Task HandleAsync(string group, string value, CancellationToken cancellation)
    {
        Entry entry = world.Ledger[value];
        bool isFirst = entry.Attempts.AddOrUpdate(group, 1, static (_, count) => count + 1) == 1;
        switch (entry.Behaviour)
        {
            case Behaviour.Fails:
            case Behaviour.FailsOnce when isFirst:
                throw new InvalidDataException($"{value} fails.");
            case Behaviour.Crashes:
            case Behaviour.CrashesOnce when isFirst:
                await KillAsync();
                break;
            case Behaviour.NeedsDatabase when !world.Gate.Task.IsCompleted:
                throw new InvalidOperationException("The changes cannot be saved.", new SocketException());
            case Behaviour.Blocks:
                world.Gate.Task.Wait(CancellationToken.None);
                break;
            case Behaviour.CatchesAll or Behaviour.ReturnsEarly:
                await WaitPolitelyAsync(entry.Behaviour, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (cancellation.IsCancellationRequested)
                {
                    return;
                }

                break;
            case Behaviour.Hangs:
                await world.Gate.Task.WaitAsync(cancellation);
                break;
        }

        // The work takes a moment, so that faults find handlers running.
        await Task.Delay(5, cancellation);

        // Returning would acknowledge the record, over a connection that the kill has yet to close.
        await Task.Delay(_isDead ? Timeout.Infinite : 0, cancellation);
        entry.SettledBy[group] = true;
        Interlocked.Add(ref _jobs, group == "workers" ? 1 : 0);
    }

    private async Task WaitPolitelyAsync(Behaviour behaviour, CancellationToken cancellation)
    {
        while (!world.Gate.Task.IsCompleted && !cancellation.IsCancellationRequested)
        {
            await Task.Delay(Backoff, behaviour == Behaviour.CatchesAll ? cancellation : CancellationToken.None);
        }
    }

    /// <summary>Leaves its loop when it is cancelled, and skips the records that fail.</summary>
    private sealed class Exporter(Instance instance) : IBatchHandler<string, string>
    {
        public async Task HandleAsync(ConsumerRecords<string, string> records, CancellationToken cancellation)
        {
            foreach (var record in records.TakeWhile(_ => !cancellation.IsCancellationRequested))
            {
                await instance.HandleAsync("export", record.Value, cancellation);
            }
        }

        public ValueTask<AfterFailure> OnFailureAsync(
            ConsumerRecords<string, string> records, Exception failure, int attempt, CancellationToken cancellation) =>
            new(attempt == 1 ? AfterFailure.Retry : AfterFailure.SkipFailingRecord);
    }
}
