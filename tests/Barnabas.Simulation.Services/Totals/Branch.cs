using Barnabas.Client;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Client.Serialization;
using Barnabas.Client.Tables;
using Barnabas.Protocol.Apis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Barnabas.Simulation.Services.Totals;

/// <summary>One instance of the application: a process with a service, a table and a producer of each <see cref="Style"/>.</summary>
internal sealed class Branch
{
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(100);

    private readonly Bank _bank;
    private readonly Gate _running = new();
    private readonly GatedTime _time;
    private readonly Line _consumers;
    private readonly Dictionary<Style, Line> _producers;
    private readonly CancellationTokenSource _ending = new();
    private readonly IHost _host;
    private readonly Task _started;
    private readonly Task _looking;
    private volatile bool _isDead;

    public Branch(Bank bank, string name)
    {
        _bank = bank;
        Name = name;
        _time = new GatedTime(_running);
        _consumers = new Line(_time);
        _producers = Style.All.ToDictionary(static style => style, _ => new Line(_time));
        Tables = new Line(_time);
        _host = Build();
        _started = Task.Run(() => _host.StartAsync(_ending.Token));
        _looking = Task.Run(LookAsync);
    }

    public string Name { get; }

    /// <summary>The connections of the tables.</summary>
    public Line Tables { get; }

    public bool HasStarted => _started.IsCompletedSuccessfully;

    /// <summary>Whether the producers of all services have reached the request that <see cref="StallAt"/> has named.</summary>
    public bool HasStalled => _producers.Values.All(static line => line.IsStalled);

    /// <summary>Why the process has not started, or why one of its services has stopped by itself; null if neither has happened.</summary>
    public Exception? Failure => (_started.Exception ?? _looking.Exception ?? _host.Services.GetServices<IHostedService>().OfType<BackgroundService>()
        .Select(static service => service.ExecuteTask?.Exception).FirstOrDefault(static failure => failure is not null))?.InnerException;

    public IEnumerable<string> TransactionalIds => Style.All.Select(TransactionalId);

    private IEnumerable<Line> Lines => [Tables, _consumers, .. _producers.Values];

    /// <summary>What code outside the handlers finds in a table.</summary>
    public Dictionary<string, long> TotalsOf(Style style) => TableOf(style).ToDictionary(static row => row.Key, static row => row.Value.Cents);

    /// <summary>What the health checks that are not Healthy say.</summary>
    public async Task<string> ComplaintsAsync()
    {
        HealthReport report = await _host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        return string.Join(' ', from check in report.Entries.Values where check.Status != HealthStatus.Healthy select $"{Name}: {check.Description}");
    }

    /// <summary>Stops each service in its next transaction, just before a request of this API.</summary>
    public void StallAt(ApiKey key)
    {
        foreach (Line line in _producers.Values)
        {
            line.StallAt(key);
        }
    }

    /// <summary>Like SIGSTOP: no timer fires, and no byte passes.</summary>
    public void Freeze()
    {
        _running.Close();
        foreach (Line line in Lines)
        {
            line.Stall();
        }
    }

    public void Thaw()
    {
        foreach (Line line in Lines)
        {
            line.Resume();
        }

        _running.Open();
    }

    /// <summary>Like SIGKILL: the process reaches no broker from now on. <see cref="StopAsync"/> frees its memory.</summary>
    public void Kill()
    {
        _isDead = true;
        foreach (Line line in Lines)
        {
            line.Cut();
        }

        _running.Open();
    }

    public async Task StopAsync()
    {
        await _ending.CancelAsync();
        await Task.WhenAll(_started, _looking).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        using var timeout = new CancellationTokenSource(_isDead ? TimeSpan.Zero : TimeSpan.FromSeconds(15));
        await _host.StopAsync(timeout.Token).ConfigureAwait(_isDead ? ConfigureAwaitOptions.SuppressThrowing : ConfigureAwaitOptions.None);
        Kill();
        await Task.WhenAll(Style.All.Select(style => ProducerOf(style).CloseAsync(TimeSpan.Zero)));
        await ((IAsyncDisposable)_host).DisposeAsync();
    }

    private string TransactionalId(Style style) => $"{style.Group}-{Name}";

    private KafkaTable<string, Total> TableOf(Style style) => _host.Services.GetRequiredKeyedService<KafkaTable<string, Total>>(style);

    private IKafkaProducer<string, Total?> ProducerOf(Style style) => _host.Services.GetRequiredKeyedService<IKafkaProducer<string, Total?>>(style);

    private IHost Build()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(_bank).AddSingleton<IHostLifetime, NoSignals>().AddSingleton<ILoggerFactory>(new TraceLog(Trace));
        builder.Services.AddHealthChecks().AddKafkaConsumers().AddKafkaTables();
        foreach (Style style in Style.All)
        {
            AddService(builder.Services, style);
        }

        return builder.Build();
    }

    private void Trace(string text)
    {
        if (!_isDead)
        {
            _bank.Trace($"{Name} {text}");
        }
    }

    private void AddService(IServiceCollection services, Style style)
    {
        services.AddKafkaTable<string, Total>(
            style.Totals,
            options => Connect(options, Tables) with { ValueDeserializer = Deserializers.Json<Total>() },
            style.Sends ? null : new KafkaTableOptions { ValueSerializer = Serializers.Json<Total>() },
            style);
        services.AddKafkaProducer<string, Total?>(
            options => Connect(options, _producers[style]) with
            {
                TransactionalId = TransactionalId(style),
                ValueSerializer = Serializers.Json<Total>(),
            },
            style);
        var options = new ConsumerServiceOptions
        {
            Name = style.Group,
            Topics = [Payments.Topic],
            TransactionalProducer = _ => ProducerOf(style),
            RetryPause = Backoff,
            RetryPauseMax = 10 * Backoff,
        };
        if (!style.HandlesBatches)
        {
            options = options with { Retries = int.MaxValue, RetryIf = static failure => failure is InvalidDataException };
        }

        var service = services.AddKafkaConsumerService<string, Payment>(options, consumer => _bank.InGroup(style, Connect(consumer, _consumers)));
        _ = style switch
        {
            { HandlesBatches: true, Sends: true } => service.HandleBatches<Bookkeeper.SendingBatches>(),
            { HandlesBatches: true } => service.HandleBatches<Bookkeeper.SettingBatches>(),
            _ => service.Handle(async (record, scope, _) =>
            {
                // A handler's writes have to follow it from thread to thread.
                await Task.Yield();
                new Bookkeeper(style, scope, _bank).Book(record.Key, record.Value);
            }),
        };
    }

    private T Connect<T>(T options, Line line)
        where T : ClientOptions =>
        options with { BootstrapServers = _bank.Kafka.BootstrapServers, ClientId = Name, Dialer = line, Time = _time };

    /// <summary>Stands for the application's other code, such as a web endpoint.</summary>
    private async Task LookAsync()
    {
        await _started;
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (await pace.WaitForNextTickAsync(_ending.Token))
        {
            foreach (Style style in Style.All)
            {
                foreach (Total total in TableOf(style).Values)
                {
                    _bank.Audits[style].OnSeen(total, Name);
                }
            }
        }
    }
}
