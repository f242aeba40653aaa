using Barnabas.Broker;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Testing.Clusters;
using Barnabas.Testing.Disks;
using Barnabas.Testing.Security;
using Barnabas.Testing.Time;

namespace Barnabas.Testing;

/// <summary>
/// One of the brokers of a <see cref="KafkaCluster"/>, which a test can stop, kill, restart and cut off while the others keep running. One owner starts and
/// stops it; everything else is thread-safe.
/// </summary>
public sealed class KafkaNode
{
    private readonly KafkaClusterOptions _options;
    private readonly RunningTime _time;
    private readonly FrozenClockDriver _clock;
    private readonly MemoryNetwork _network;
    private readonly HeldPorts _ports;
    private readonly RequestTap _tap;
    private readonly NodeMemory _memory;
    private volatile KafkaBroker? _broker;
    private Task _selfStop = Task.CompletedTask;
    private int _port;
    private int _starts;

    /// <param name="id">The broker's id, starting at 1.</param>
    /// <param name="options">The cluster's options.</param>
    /// <param name="clusterId">The id that all brokers share; null if there is only one, which chooses it.</param>
    /// <param name="directory">The location of the log directory.</param>
    /// <param name="network">Connects the brokers.</param>
    /// <param name="ports">Keeps the port for clients while the broker is stopped.</param>
    /// <param name="tap">Intercepts client requests.</param>
    /// <param name="time">The cluster's clock.</param>
    internal KafkaNode(
        int id, KafkaClusterOptions options, string? clusterId, string directory, MemoryNetwork network, HeldPorts ports, RequestTap tap, RunningTime time)
    {
        Id = id;
        _options = options;
        ClusterId = clusterId;
        DataDirectory = Path.Combine(directory, options.Brokers == 1 ? "data" : $"data-{id}");
        _network = network;
        _ports = ports;
        _tap = tap;
        _time = time;
        _clock = new(options.Time, time);
        _memory = new(time);
        Disk = new(options.InMemoryDisk ? new MemoryDisk(time) : FileDisk.Instance) { IsTemporary = true };
    }

    /// <summary>The broker's <c>node.id</c>, counted from 1.</summary>
    public int Id { get; }

    /// <summary>The address for clients, which stays the same after a restart.</summary>
    public string Address => $"127.0.0.1:{_port}";

    /// <summary>False after a stop or a kill. In a cluster of several, also when the broker has stopped itself, for example because its metadata log found the disk full.</summary>
    public bool IsRunning => BrokerIfRunning is not null;

    /// <summary>The running broker.</summary>
    /// <exception cref="InvalidOperationException">The broker is stopped.</exception>
    public KafkaBroker Broker => _broker ?? throw new InvalidOperationException($"Broker {Id} of this cluster is not running; StartAgainAsync starts it.");

    /// <summary>The broker's disk. <see cref="TestDisk.Fill"/> makes it full.</summary>
    public TestDisk Disk { get; }

    /// <summary>The broker's log directory.</summary>
    public string DataDirectory { get; }

    internal ClusterSecurity? Security { get; init; }

    /// <summary>The cluster that the next start requires. A restore changes it.</summary>
    internal string? ClusterId { get; set; }

    internal string? BootstrapRefusal { get; set; }

    internal int Port => _port;

    internal KafkaBroker? BrokerIfRunning => _broker is { IsStopping: false } broker ? broker : null;

    /// <summary>
    /// Stops the broker cleanly: others take over the partitions that it leads, it finishes running requests, flushes its logs and records the clean shutdown.
    /// May be called twice.
    /// </summary>
    public async Task StopAsync()
    {
        if (_broker is { } broker)
        {
            _broker = null;
            _tap.End();
            await PassAsync(broker.StopAsync()).ConfigureAwait(false);
            await AwaitSelfStopAsync(broker).ConfigureAwait(false);
        }
    }

    /// <summary>Kills the broker like <c>kill -9</c>: connections break and nothing is flushed or recorded. The next start recovers the logs.</summary>
    public async Task KillAsync()
    {
        if (_broker is { } broker)
        {
            _broker = null;
            broker.BreakConnections();
            _tap.End();
            await broker.KillAsync().ConfigureAwait(false);
            await AwaitSelfStopAsync(broker).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Starts the stopped or killed broker again, with the same port and directory. In a cluster of several, a majority must be running by then.
    /// </summary>
    public async Task StartAgainAsync(CancellationToken cancellation = default)
    {
        if (IsRunning)
        {
            throw new InvalidOperationException($"Broker {Id} of this cluster is already running.");
        }

        await KillAsync().ConfigureAwait(false);

        var options = new BrokerOptions
        {
            Configuration = BrokerConfiguration.Parse(NodeProperties.Of(Id, _options, _port, DataDirectory, Security)),
            Logging = _options.LogsBrokerDetails ? _options.Logging : new BriefBrokerLogging(_options.Logging),
            Time = _time,
            Threads = _options.Threads,
            Disk = Disk,
            Journal = JournalOptions.Off,
            HostMemory = _memory,
            ObjectStore = _options.ObjectStore,
            Bind = _ports.Bind,
            Decorate = _tap.Decorate,
            ClusterId = ClusterId,
            BootstrapRefusal = BootstrapRefusal,
        };
        if (_options.Brokers > 1)
        {
            options = options with
            {
                Dialer = _network.DialerOf(NodeProperties.HostOf(Id)),
                Bind = (endpoint, settings) => NodeProperties.IsBetweenNodes(endpoint.Name) ? _network.Bind(endpoint) : _ports.Bind(endpoint, settings),
            };
        }

        if (_options.Seed is { } seed)
        {
            // The incarnation id is also derived from the seed, and must differ for each start.
            options = options with { Seed = unchecked(seed + ((Id - 1) * 1_000_003) + _starts++) };
        }

        _tap.Begin();
        // A start does much of its work before its first await. Brokers that are started together must not wait for each other.
        var starting = Task.Run(() => KafkaBroker.StartAsync(options, cancellation), cancellation);
        await PassAsync(starting).ConfigureAwait(false);
        var broker = await starting.ConfigureAwait(false);
        _port = broker.Listeners[0].Port;
        _broker = broker;
        _selfStop = _options.Brokers > 1 ? StopOnFailureAsync(broker) : Task.CompletedTask;
    }

    /// <summary>Stops the broker and starts it again with the same port and directory.</summary>
    public async Task RestartAsync(CancellationToken cancellation = default)
    {
        await StopAsync().ConfigureAwait(false);
        await StartAgainAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// Cuts the network between this broker and all others, which replace it as a leader once its session expires (<c>broker.session.timeout.ms</c>). Clients
    /// still reach it, as if they were on its side of the cut; <see cref="Pause"/> keeps it from answering them. Around the time its session expires, a leader
    /// closes their connections for some seconds.
    /// </summary>
    public void CutOff() => _network.CutOff(NodeProperties.HostOf(Id));

    /// <summary>Restores the network after <see cref="CutOff"/>. The broker catches up with the others.</summary>
    public void Heal() => _network.Heal(NodeProperties.HostOf(Id));

    /// <summary>Makes the broker accept requests of clients without answering them, until <see cref="Resume"/>.</summary>
    public void Pause() => _tap.Pause();

    /// <summary>
    /// Ends <see cref="Pause"/>: the broker processes the waiting requests in the order in which they arrived.
    /// </summary>
    public void Resume() => _tap.Resume();

    /// <summary>The executable exits when its broker cannot continue, and that is how the others learn that they have to take over.</summary>
    private async Task StopOnFailureAsync(KafkaBroker broker)
    {
        await broker.Failed.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!broker.IsStopping)
        {
            _tap.End();
            await broker.KillAsync().ConfigureAwait(false);
        }
    }

    private Task AwaitSelfStopAsync(KafkaBroker broker) => broker.Failed.IsFaulted ? _selfStop : Task.CompletedTask;

    /// <summary>Waits for an operation of the broker. A single broker does not need the clock to advance.</summary>
    private Task PassAsync(Task work) => _options.Brokers == 1 ? work : _clock.PassAsync(work);
}
