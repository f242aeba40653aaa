using System.Collections.Immutable;
using Barnabas.Network.Serving;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Testing;

/// <summary>The options of a <see cref="KafkaCluster"/>. Immutable.</summary>
public sealed record KafkaClusterOptions
{
    /// <summary>
    /// The number of brokers. With three, the cluster survives the loss of any one. Each is a controller as well, so more than half of them must be running for
    /// the cluster to do anything but serve records.
    /// </summary>
    public int Brokers { get; init; } = 1;

    /// <summary>The racks (<c>broker.rack</c>) to assign to the brokers, round-robin. Empty for none.</summary>
    public IReadOnlyList<string> Racks { get; init; } = [];

    /// <summary>
    /// Broker configuration by Kafka's names. Other keys have Kafka's defaults, except that groups and transactions work with a single broker and do
    /// not wait for further members or for dozens of partitions (<c>offsets.topic.replication.factor</c> 1, <c>offsets.topic.num.partitions</c> and
    /// <c>transaction.state.log.num.partitions</c> 4, <c>group.initial.rebalance.delay.ms</c> 0), and that records are kept however old a test makes
    /// them (<c>log.retention.ms</c> -1, which a topic's <c>retention.ms</c> overrides). An empty value restores Kafka's default for one of these
    /// keys. With several brokers, new and internal topics have up to three replicas (<c>default.replication.factor</c>), and from three brokers on
    /// <c>min.insync.replicas</c> is 2. A slow broker stays in its ISRs (<c>barnabas.sick.brokers.bypass.enable</c> false), because tests
    /// share overloaded machines. The state of share groups is kept like the offsets, and their members are assigned partitions without a delay
    /// (<c>group.share.assignment.interval.ms</c> 0). The back-off of a failed job begins at 10 ms (<c>barnabas.share.release.backoff.ms</c>).
    /// </summary>
    public IReadOnlyDictionary<string, string> Configuration { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>
    /// How clients connect. With any protocol but plaintext, ACLs apply. Users log in with PLAIN or SCRAM or, with <see cref="SecurityProtocol.Ssl"/>, with a
    /// certificate. The cluster generates all certificates itself.
    /// </summary>
    public SecurityProtocol SecurityProtocol { get; init; }

    /// <summary>The users of a secure cluster, besides <see cref="TestUser.Admin"/>.</summary>
    public IReadOnlyList<TestUser> Users { get; init; } = [];

    /// <summary>Receives the log of the broker and of the clients that the cluster creates.</summary>
    public ILoggerFactory Logging { get; init; } = NullLoggerFactory.Instance;

    /// <summary>Whether the broker logs routine events, such as each step of a rebalance, at Information as a server does. By default they are Debug.</summary>
    public bool LogsBrokerDetails { get; init; }

    /// <summary>Whether to keep the logs in memory instead of a temporary directory. In both cases they survive a restart.</summary>
    public bool InMemoryDisk { get; init; }

    /// <summary>Whether the clients that the cluster creates connect through memory, as brokers always do among each other. Others can still connect to 127.0.0.1.</summary>
    public bool InMemoryConnections { get; init; }

    /// <summary>The seed for all of the broker's random choices: cluster and topic ids, placement, jitter. Null for a different one each time.</summary>
    public int? Seed { get; init; }

    /// <summary>
    /// The clock that drives the cluster's time until a test moves it forward: real time, or a <see cref="Time.ManualTime"/>, which stands still.
    /// </summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Replaces the store that the configuration names.</summary>
    internal Storage.Tiering.Stores.IObjectStore? ObjectStore { get; init; }

    internal Threading.Threads Threads { get; init; } = Threading.Threads.System;
}
