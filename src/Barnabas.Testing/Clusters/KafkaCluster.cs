using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Barnabas.Broker;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Client.Sharing;
using Barnabas.Metadata.Images;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Wire;
using Barnabas.Testing.Clusters;
using Barnabas.Testing.Disks;
using Barnabas.Testing.Fakes;
using Barnabas.Testing.Registry;
using Barnabas.Testing.Security;
using Barnabas.Testing.Time;

namespace Barnabas.Testing;

/// <summary>
/// A Kafka cluster in the test's process. It runs one production broker or several, each on a free port of 127.0.0.1, with a directory of its own that is
/// deleted at the end, or in memory. Any Kafka client can connect, and many clusters can run side by side. One owner starts, stops and disposes it; everything
/// else is thread-safe.
/// </summary>
public sealed class KafkaCluster : IAsyncDisposable
{
    private readonly KafkaClusterOptions _options;
    private readonly string _directory;
    private readonly Lazy<AdminClient> _admin;
    private readonly IBrokerDialer? _dialer;
    private readonly ClusterWatch _watch;
    private readonly TransactionAborts _aborts;
    private readonly ClusterSecurity? _security;
    private readonly Lazy<RegistryServer> _registry;
    private readonly HeldPorts _ports = new();
    private readonly string? _otherBrokers;
    private volatile bool _isDisposed;

    private KafkaCluster(KafkaClusterOptions options, string? otherBrokers = null)
    {
        _otherBrokers = otherBrokers;
        _options = options;
        _security = ClusterSecurity.Of(options);
        Time = new(options.Time);
        _directory = options.InMemoryDisk ? Path.Combine(Path.GetTempPath(), "barnabas-in-memory") : Directory.CreateTempSubdirectory("barnabas-").FullName;
        var network = new MemoryNetwork(Time);
        var progress = new ClusterProgress();
        _aborts = new(() => Admin);
        string? clusterId = options.Brokers == 1 ? null : KafkaUuid.ToText(KafkaUuid.Create(new Random(options.Seed ?? RandomNumberGenerator.GetInt32(int.MaxValue))));
        Nodes =
        [
            .. Enumerable.Range(1, options.Brokers).Select(id =>
                new KafkaNode(id, options, clusterId, _directory, network, _ports, new(id, Replies, _aborts, progress, Time), Time) { Security = _security }),
        ];
        _dialer = options.InMemoryConnections ? new MemoryDialer(port => Nodes.FirstOrDefault(node => node.Port == port)?.BrokerIfRunning, Time) : null;
        _admin = new(() => CreateAdmin());
        _watch = new(() => Admin, progress, new LocalWorkers(() => BootstrapServers, _dialer));
        _registry = new(() => new(
            () => Nodes.Select(static node => node.BrokerIfRunning).OfType<KafkaBroker>().FirstOrDefault(), _security, new(options.Time, Time), options.Logging));
    }

    /// <summary>The brokers, in the order of their ids, which begin at 1.</summary>
    public IReadOnlyList<KafkaNode> Nodes { get; }

    /// <summary>The addresses of all brokers for clients. They stay the same after a restart.</summary>
    public string BootstrapServers => _otherBrokers ?? string.Join(',', Nodes.Select(static node => node.Address));

    /// <summary>
    /// The URL of the cluster's schema registry, for any client of Confluent's REST API. Its port on 127.0.0.1 opens when this is first read, and stays the
    /// same after a restart; the first running broker responds. A secure cluster needs the credentials in <see cref="SchemaRegistryProperties"/>.
    /// </summary>
    /// <exception cref="ObjectDisposedException">The cluster has been disposed.</exception>
    public string SchemaRegistryUrl
    {
        get
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            return _registry.Value.Url;
        }
    }

    /// <summary>
    /// The clock of the brokers and of the clients created here. It runs by itself, and <see cref="RunningTime.Advance"/> moves it forward.
    /// </summary>
    public RunningTime Time { get; }

    /// <summary>An admin client for the cluster, which is disposed with it.</summary>
    public IAdminClient Admin => _admin.Value;

    /// <summary>
    /// Overrides the brokers' responses to clients. For example, <c>Replies.Next(ApiKey.Fetch, FakeReply.Drop)</c> closes the connection of the next fetch.
    /// The brokers answer everything else themselves.
    /// </summary>
    public FakeScript Replies { get; } = new();

    /// <summary>The disk of the first broker. <see cref="TestDisk.Fill"/> makes it full.</summary>
    public TestDisk Disk => Nodes[0].Disk;

    /// <summary>The log directory of the first broker.</summary>
    public string DataDirectory => Nodes[0].DataDirectory;

    /// <summary>Whether any broker is running.</summary>
    public bool IsRunning => Nodes.Any(static node => node.IsRunning);

    /// <summary>The first running broker.</summary>
    /// <exception cref="InvalidOperationException">No broker is running.</exception>
    public KafkaBroker Broker => (Nodes.FirstOrDefault(static node => node.IsRunning) ?? Nodes[0]).Broker;

    /// <inheritdoc cref="StartAsync(KafkaClusterOptions?, CancellationToken)"/>
    /// <param name="configuration">See <see cref="KafkaClusterOptions.Configuration"/>.</param>
    public static Task<KafkaCluster> StartAsync(params (string Key, string Value)[] configuration) =>
        StartAsync(new KafkaClusterOptions { Configuration = configuration.ToDictionary(static pair => pair.Key, static pair => pair.Value) });

    /// <summary>Starts a cluster of several brokers. New topics have a replica on three of them. With three brokers, it survives the loss of any one.</summary>
    /// <inheritdoc cref="StartAsync(KafkaClusterOptions?, CancellationToken)"/>
    /// <param name="brokers">See <see cref="KafkaClusterOptions.Brokers"/>.</param>
    /// <param name="configuration">See <see cref="KafkaClusterOptions.Configuration"/>.</param>
    public static Task<KafkaCluster> StartAsync(int brokers, params (string Key, string Value)[] configuration) =>
        StartAsync(new KafkaClusterOptions { Brokers = brokers, Configuration = configuration.ToDictionary(static pair => pair.Key, static pair => pair.Value) });

    /// <summary>
    /// Starts a broker with TLS, SASL and ACLs: <c>StartSecureAsync(new TestUser("alice").Writes("orders"))</c>. <see cref="KafkaClusterOptions"/> has the other
    /// protocols, and more brokers.
    /// </summary>
    public static Task<KafkaCluster> StartSecureAsync(params TestUser[] users) =>
        StartAsync(new KafkaClusterOptions { SecurityProtocol = SecurityProtocol.SaslSsl, Users = users });

    /// <summary>Starts a cluster. Once this completes, clients can connect, and every broker knows all the others.</summary>
    /// <exception cref="ConfigurationException">The configuration is invalid. The message names the key.</exception>
    /// <exception cref="BrokerStartException">The broker cannot start with this configuration.</exception>
    public static async Task<KafkaCluster> StartAsync(KafkaClusterOptions? options, CancellationToken cancellation = default)
    {
        options ??= new();
        ArgumentOutOfRangeException.ThrowIfLessThan(options.Brokers, 1, nameof(KafkaClusterOptions.Brokers));
        var cluster = new KafkaCluster(options);
        try
        {
            await cluster.StartAgainAsync(cancellation).ConfigureAwait(false);
            var clock = new FrozenClockDriver(options.Time, cluster.Time);
            await clock.PassAsync(cluster._watch.AllKnowAsync("each other", cluster.HasAllBrokers, cluster.Views)).ConfigureAwait(false);
            if (cluster._security is { } security)
            {
                await clock.PassAsync(security.InstallAsync(cluster, cancellation)).ConfigureAwait(false);
            }

            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>The clients and waits of a cluster without its nodes, so that our tests can run against Apache Kafka.</summary>
    internal static KafkaCluster Attach(string bootstrapServers) =>
        new(new KafkaClusterOptions { Brokers = 0, InMemoryDisk = true }, bootstrapServers);

    /// <summary>The broker with this id.</summary>
    /// <exception cref="ArgumentOutOfRangeException">There is no such broker.</exception>
    public KafkaNode Node(int id) => Nodes.FirstOrDefault(node => node.Id == id) ?? throw new ArgumentOutOfRangeException(nameof(id), id, $"The brokers are 1 to {Nodes.Count}.");

    /// <summary>The running broker that leads a partition. If there is none, this waits until another one has taken over.</summary>
    /// <param name="partition">The partition of an existing topic.</param>
    /// <param name="bound">The timeout in real time; null for 30 seconds.</param>
    /// <exception cref="TimeoutException">No leader was elected in time.</exception>
    public async Task<KafkaNode> LeaderAsync(TopicPartition partition, TimeSpan? bound = null) => Node((int)(await _watch.LeaderAsync(partition, Views, bound).ConfigureAwait(false))!);

    /// <summary>
    /// Stops the brokers cleanly: they finish running requests, flush their logs and record the clean shutdown. May be called twice.
    /// </summary>
    public Task StopAsync() => Task.WhenAll(Nodes.Select(static node => node.StopAsync()));

    /// <summary>Kills the brokers like <c>kill -9</c>: connections break and nothing is flushed or recorded. The next start recovers the logs.</summary>
    public Task KillAsync() => Task.WhenAll(Nodes.Select(static node => node.KillAsync()));

    /// <summary>Starts the stopped or killed brokers again, with the same ports and directories.</summary>
    public async Task StartAgainAsync(CancellationToken cancellation = default)
    {
        KafkaNode[] stopped = [.. Nodes.Where(static node => !node.IsRunning)];
        if (stopped.Length == 0)
        {
            throw new InvalidOperationException("The brokers of this cluster are already running.");
        }

        await Task.WhenAll(stopped.Select(node => node.StartAgainAsync(cancellation))).ConfigureAwait(false);
    }

    /// <summary>Stops the brokers and starts them again with the same ports and directories.</summary>
    public async Task RestartAsync(CancellationToken cancellation = default)
    {
        await StopAsync().ConfigureAwait(false);
        await StartAgainAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>Creates a topic. Clients can use it once this completes.</summary>
    /// <param name="name">The topic's name, of letters, digits, '.', '_' and '-'.</param>
    /// <param name="partitions">The number of partitions.</param>
    /// <param name="configuration">Configuration values that differ from the broker's defaults, by their Kafka names.</param>
    /// <exception cref="Barnabas.Client.Errors.KafkaException">The broker refuses to create the topic.</exception>
    public async Task CreateTopicAsync(string name, int partitions = 1, params (string Key, string Value)[] configuration)
    {
        var topic = new NewTopic(name, partitions, Nodes.Count == 1 ? 1 : null) { Configs = configuration.ToImmutableDictionary(static pair => pair.Key, static pair => pair.Value) };
        (await Admin.CreateTopicsAsync([topic]).ConfigureAwait(false)).EnsureSuccess();
    }

    /// <summary>
    /// Changes the settings of a group, which need not exist yet. Every running broker knows them once this completes.
    /// </summary>
    /// <exception cref="Barnabas.Client.Errors.KafkaException">The broker refuses a setting.</exception>
    public Task ConfigureGroupAsync(string group, params (string Key, string Value)[] configuration) => _watch.ConfigureGroupAsync(group, configuration, Views);

    /// <summary>Returns options with the address of this secure cluster, its CA certificate and the credentials of a user.</summary>
    /// <exception cref="ArgumentException">The cluster has no such user.</exception>
    /// <exception cref="InvalidOperationException">The cluster is not secure.</exception>
    public TOptions As<TOptions>(string user, TOptions options)
        where TOptions : ClientOptions =>
        (_security ?? throw new InvalidOperationException("This cluster has no users: start it with StartSecureAsync.")).As(user, options with { BootstrapServers = BootstrapServers });

    /// <summary>Everything that a client needs to connect as a user, by the names that Confluent.Kafka, kcat and Barnabas' own clients know.</summary>
    /// <exception cref="ArgumentException">The cluster is secure, and has no such user.</exception>
    public Dictionary<string, string> ClientProperties(string user = TestUser.Admin) => (_security?.PropertiesOf(user) ?? [])
        .Append((Key: "bootstrap.servers", Value: BootstrapServers))
        .Where(static property => property.Value is not null)
        .ToDictionary(static property => property.Key, static property => property.Value!);

    /// <summary>
    /// Everything that a client of the schema registry needs to connect as a user, by the names that Confluent.SchemaRegistry and Barnabas' own clients know.
    /// The registry has no TLS, so users log in with their <see cref="TestUser.Password"/> also if the brokers want certificates.
    /// </summary>
    /// <exception cref="ArgumentException">The cluster is secure, and has no such user.</exception>
    public Dictionary<string, string> SchemaRegistryProperties(string user = TestUser.Admin) => (_security?.RegistryPropertiesOf(user) ?? [])
        .Append((Key: "schema.registry.url", Value: SchemaRegistryUrl))
        .ToDictionary(static property => property.Key, static property => property.Value);

    /// <summary>Creates a producer for this cluster. The caller disposes it.</summary>
    /// <param name="options">The producer's options. Addresses, time and logging are replaced by the cluster's.</param>
    public KafkaProducer<TKey, TValue> CreateProducer<TKey, TValue>(ProducerOptions? options = null) =>
        new(ForThis(options ?? new()));

    /// <summary>Creates a consumer for this cluster. The caller disposes it. Without options it reads from the beginning and has no group.</summary>
    /// <param name="options">The consumer's options. Addresses, time and logging are replaced by the cluster's.</param>
    [OverloadResolutionPriority(1)]
    public KafkaConsumer<TKey, TValue> CreateConsumer<TKey, TValue>(ConsumerOptions? options = null) =>
        new(ForThis(options ?? new() { AutoOffsetReset = AutoOffsetReset.Earliest }));

    /// <summary>Creates a consumer in a group. It starts at the beginning unless the group has committed offsets. The caller disposes it.</summary>
    public KafkaConsumer<TKey, TValue> CreateConsumer<TKey, TValue>(string groupId) =>
        CreateConsumer<TKey, TValue>(new ConsumerOptions { GroupId = groupId, AutoOffsetReset = AutoOffsetReset.Earliest });

    /// <summary>Creates a member of a share group. The caller disposes it. <see cref="ConfigureGroupAsync"/> sets where the group starts.</summary>
    /// <remarks>
    /// Set a <c>RequestTimeoutMs</c> above the steps of the clock. Otherwise a step ends the fetch in flight, which can
    /// cost its records a delivery.
    /// </remarks>
    /// <param name="options">The consumer's options. Addresses, time and logging are replaced by the cluster's.</param>
    [OverloadResolutionPriority(1)]
    public KafkaShareConsumer<TKey, TValue> CreateShareConsumer<TKey, TValue>(ShareConsumerOptions options) => new(ForThis(options));

    /// <summary>
    /// Creates a member of a share group. The caller disposes it. Its requests do not time out when the clock moves forward, because the broker may have just
    /// put records into the response, which would cost them a delivery.
    /// </summary>
    public KafkaShareConsumer<TKey, TValue> CreateShareConsumer<TKey, TValue>(string groupId) =>
        CreateShareConsumer<TKey, TValue>(new ShareConsumerOptions { GroupId = groupId, RequestTimeoutMs = int.MaxValue });

    /// <summary>Creates a separate admin client. In most cases <see cref="Admin"/> is enough.</summary>
    /// <param name="options">The client's options. Addresses, time and logging are replaced by the cluster's.</param>
    public AdminClient CreateAdmin(AdminOptions? options = null) =>
        new(ForThis(options ?? new()));

    /// <summary>
    /// Makes the brokers hang: they accept requests of clients without answering them. <see cref="Resume"/> then processes them in the order in which they
    /// arrived.
    /// </summary>
    public void Pause()
    {
        foreach (KafkaNode node in Nodes)
        {
            node.Pause();
        }
    }

    /// <summary>
    /// Ends <see cref="Pause"/>: the brokers process the waiting requests in the order in which they arrived.
    /// </summary>
    public void Resume()
    {
        foreach (KafkaNode node in Nodes)
        {
            node.Resume();
        }
    }

    /// <summary>
    /// Closes the connections of all clients, or of those with this <c>client.id</c>. They may reconnect. Returns the number of closed connections.
    /// </summary>
    public int Disconnect(string? clientId = null) => Nodes.Count == 1 ? Broker.Disconnect(clientId) : Nodes.Sum(node => node.BrokerIfRunning?.Disconnect(clientId) ?? 0);

    /// <summary>
    /// Makes the next transaction that has written to a topic fail at its commit, as a failover can. Its producer has to abort, and
    /// an exactly-once service then handles the batch again. Call this before you send the input, and await it afterwards: it
    /// completes when the commit has been refused. Each call aborts one transaction.
    /// </summary>
    /// <param name="topic">A topic that the transaction writes to.</param>
    /// <param name="bound">The timeout in real time; null for 30 seconds.</param>
    /// <exception cref="TimeoutException">No such transaction has tried to commit.</exception>
    public Task AbortNextTransactionAsync(string topic, TimeSpan? bound = null) => _aborts.NextAsync(topic, bound ?? ClusterWatch.DefaultBound);

    /// <summary>
    /// Completes when a group is stable and its members have their partitions, or, if 0 members are expected, when it has none. Returns the group, or
    /// null if it does not exist.
    /// </summary>
    /// <param name="group">A group of either protocol.</param>
    /// <param name="members">The expected number of members; null for any number except 0.</param>
    /// <param name="bound">The timeout in real time; null for 30 seconds.</param>
    /// <exception cref="TimeoutException">The group did not become stable. The message contains its last state.</exception>
    public Task<ConsumerGroupDescription?> GroupSettledAsync(string group, int? members = null, TimeSpan? bound = null) => _watch.GroupSettledAsync(group, members, bound);

    /// <summary>Completes when a group has committed everything in a topic, and what the outboxes of this process still have for it. Returns the committed offsets.</summary>
    /// <param name="group">A group of either protocol.</param>
    /// <param name="topic">The topic, which may be created in the meantime.</param>
    /// <param name="bound">The timeout in real time; null for 30 seconds.</param>
    /// <exception cref="TimeoutException">The group did not get that far. The message contains its last committed offsets.</exception>
    public Task<ImmutableDictionary<TopicPartition, long>> ConsumedAsync(string group, string topic, TimeSpan? bound = null) => _watch.ConsumedAsync(group, topic, bound);

    /// <summary>Completes when a group has committed this offset of a partition or a later one. Returns the committed offsets.</summary>
    /// <inheritdoc cref="ConsumedAsync(string, string, TimeSpan?)"/>
    public Task<ImmutableDictionary<TopicPartition, long>> ConsumedAsync(string group, TopicPartition partition, long offset, TimeSpan? bound = null) =>
        _watch.ConsumedAsync(group, partition, offset, bound);

    /// <summary>Completes when a share group has finished with every record of a topic: each is accepted, rejected or out of deliveries.</summary>
    /// <param name="group">A share group, which may be created in the meantime.</param>
    /// <param name="topic">An existing topic.</param>
    /// <param name="bound">The timeout in real time; null for 30 seconds.</param>
    /// <exception cref="TimeoutException">The group did not get that far. The message contains its last lag.</exception>
    public Task QueueDrainedAsync(string group, string topic, TimeSpan? bound = null) => _watch.QueueDrainedAsync(group, topic, bound);

    /// <summary>
    /// Completes when the outbox relays, hosted consumers and queue services that use this cluster from this process have nothing
    /// left to do, including the work that they cause for each other and the records in their retry topics. If an exception
    /// has stopped a service, and no other instance takes over, this throws that exception.
    /// </summary>
    /// <param name="bound">The timeout in real time; null for 30 seconds.</param>
    /// <exception cref="TimeoutException">The message says what is still busy.</exception>
    public Task IdleAsync(TimeSpan? bound = null) => _watch.IdleAsync(bound);

    /// <summary>Completes when a condition holds. It is checked whenever a group has made progress, and a few times a second.</summary>
    /// <param name="condition">The condition to wait for.</param>
    /// <param name="what">Describes the condition in the exception's message.</param>
    /// <param name="bound">The timeout in real time; null for 30 seconds.</param>
    /// <exception cref="TimeoutException">The condition never held.</exception>
    public Task UntilAsync(Func<CancellationToken, Task<bool>> condition, string what, TimeSpan? bound = null) => _watch.UntilAsync(
        async cancellation => (await condition(cancellation).ConfigureAwait(false), true), static _ => "the condition was false", bound, what);

    /// <summary>Stops the brokers and deletes their directories.</summary>
    public async ValueTask DisposeAsync()
    {
        _isDisposed = true;
        if (_registry.IsValueCreated)
        {
            await _registry.Value.DisposeAsync().ConfigureAwait(false);
        }

        if (_admin.IsValueCreated)
        {
            await _admin.Value.DisposeAsync().ConfigureAwait(false);
        }

        // Nobody will read the files again, so there is no need to flush them.
        await KillAsync().ConfigureAwait(false);
        _ports.Dispose();
        if (!_options.InMemoryDisk && Directory.Exists(_directory))
        {
            Directory.Delete(_directory, recursive: true);
        }
    }

    private TOptions ForThis<TOptions>(TOptions options)
        where TOptions : ClientOptions
    {
        options = _security is not null && options.SecurityProtocol == SecurityProtocol.Plaintext ? _security.As(TestUser.Admin, options) : options;
        return options with { BootstrapServers = BootstrapServers, Dialer = _dialer, Time = Time, Logging = _options.Logging };
    }

    private bool HasAllBrokers(MetadataImage image) => Nodes.Count == 1 || Nodes.All(node => image.Cluster.Broker(node.Id) is { Fenced: false });

    private Dictionary<int, MetadataImage> Views()
    {
        Dictionary<int, MetadataImage> views = [];
        foreach (KafkaNode node in Nodes)
        {
            if (node.BrokerIfRunning is { } broker)
            {
                views[node.Id] = broker.Image;
            }
        }

        return views;
    }
}
