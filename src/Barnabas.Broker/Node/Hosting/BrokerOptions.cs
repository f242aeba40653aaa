using System.Net;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Publishing;
using Barnabas.Broker.Requests;
using Barnabas.Client.Clusters;
using Barnabas.Memory;
using Barnabas.Metadata.Images;
using Barnabas.Network.Security;
using Barnabas.Network.Serving;
using Barnabas.Network.Transports;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Tiering.Stores;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Lifecycle;

/// <summary>A broker's configuration, and its access to the outside world: clock, disk, logging and randomness. Immutable.</summary>
public sealed record BrokerOptions
{
    public required BrokerConfiguration Configuration { get; init; }

    public ILoggerFactory Logging { get; init; } = NullLoggerFactory.Instance;

    /// <summary>The source of every clock and timer in the broker.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Runs the loops of the broker, and everything else that runs in the background.</summary>
    internal Threads Threads { get; init; } = Threads.System;

    /// <summary>The size of the heap, from which the memory budget follows.</summary>
    internal long HeapBytes { get; init; } = MemoryBudget.HeapOfProcess;

    /// <summary>How many appended bytes make a log save a resume point. Simulations write far fewer than the default.</summary>
    internal long ResumePointBytes { get; init; } = StorageContext.DefaultResumePointBytes;

    /// <summary>The sizes of each log directory's journal. Simulations write far less than the default files take.</summary>
    internal JournalOptions Journal { get; init; } = JournalOptions.Default;

    /// <summary>Connects the broker to other nodes; through sockets if null.</summary>
    internal IBrokerDialer? Dialer { get; init; }

    /// <summary>Connects the node to ZooKeeper; through sockets if null.</summary>
    internal Func<string, int, CancellationToken, Task<Transport>>? DialZooKeeper { get; init; }

    /// <summary>The <c>-D</c> options that Apache Kafka would have been given.</summary>
    internal IReadOnlyDictionary<string, string> SystemProperties { get; init; } = JavaOptions.OfProcess();

    /// <summary>Binds the listeners.</summary>
    internal Func<ListenerEndpoint, SocketServerOptions, IAcceptor> Bind { get; init; } = Acceptor.Bind;

    /// <summary>Follows the committed metadata, like the parts of the broker.</summary>
    internal IMetadataPublisher? Witness { get; init; }

    /// <summary>The disk that holds the log directories.</summary>
    internal IDisk Disk { get; init; } = FileDisk.Instance;

    /// <summary>Lets a broker that was killed prove that it has lost nothing. Null by default on a simulated disk.</summary>
    internal IHostMemory? HostMemory
    {
        get => field ?? (Disk is FileDisk ? HostFiles.OfThisMachine() : null);
        init;
    }

    /// <summary>Stands in for the store that the configuration names. The broker does not dispose of it.</summary>
    internal IObjectStore? ObjectStore { get; init; }

    /// <summary>The cluster id for formatting empty log directories; null generates one. Directories of another cluster are refused.</summary>
    internal string? ClusterId { get; init; }

    /// <summary>The cluster id for empty log directories if there is no <see cref="ClusterId"/>. Directories of another cluster are accepted.</summary>
    internal string? DefaultClusterId { get; init; }

    /// <summary>False if the settings come only from flags or variables.</summary>
    internal bool HasConfigurationFile { get; init; } = true;

    /// <summary>
    /// Whether the Helm chart decides who creates the cluster and who votes. A controller that is removed from the voters
    /// then stays out until it restarts, in spite of auto-join.
    /// </summary>
    internal bool HasManagedQuorum { get; init; }

    /// <summary>Whether a topic's retention and compaction must wait. Asked when its settings or the brokers' change.</summary>
    internal Func<string, MetadataImage, bool>? PausesCleanup { get; init; }

    /// <summary>Returns another number when <see cref="PausesCleanup"/> has to be asked again. Called every second, on any thread.</summary>
    internal Func<int>? PauseRevision { get; init; }

    /// <summary>The node has not caught up before the quorum has this many voters.</summary>
    internal int MinVoters { get; init; }

    /// <summary>Set if the cluster is known to exist. The node fails with this message if it is elected with an empty log.</summary>
    internal string? BootstrapRefusal { get; init; }

    /// <summary>Looks up the host in <c>controller.quorum.bootstrap.servers</c>, to see whether it is this node.</summary>
    internal Func<string, IPAddress[]> LookUpHost { get; init; } = Dns.GetHostAddresses;

    /// <summary>Called once for every handler at start, so that tests can observe or replace it.</summary>
    internal Func<IApiHandler, IApiHandler> Decorate { get; init; } = static handler => handler;

    /// <summary>
    /// Seed of every random choice in the broker (ids, jitter, placement). Each start on the same directories needs a new seed, because the broker's
    /// incarnation id also depends on it and must be new.
    /// </summary>
    public int Seed { get; init; } = NewSeed();

    /// <summary>A GUID's bits come from the operating system. The cryptographic generator would load OpenSSL, which takes 5 MB.</summary>
#pragma warning disable RS0030 // This is where the broker's randomness begins.
    private static int NewSeed() => Guid.NewGuid().GetHashCode() & int.MaxValue;
#pragma warning restore RS0030
}
