using Barnabas.Broker.Auditing;
using Barnabas.Broker.Background;
using Barnabas.Broker.Changes;
using Barnabas.Broker.Checks;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.History;
using Barnabas.Broker.Hosting;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Publishing;
using Barnabas.Memory;
using Barnabas.Metadata.Images;
using Barnabas.Storage.Disk.Watching;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Parts;

/// <summary>What all parts of a node share. Thread-safe, except for <see cref="NewRandom"/> and <see cref="NewTasks"/>, which are only for startup.</summary>
internal sealed class NodeContext(BrokerOptions options, CurrentConfiguration current, BrokerIdentity identity, NodeHistory history, Random random)
{
    private readonly Completion _failed = new(options.Threads);
    private readonly List<NodeTasks> _tasks = [];
    private volatile bool _isRunning;

    public BrokerOptions Options => options;

    /// <summary>The configuration with which the node started.</summary>
    public BrokerConfiguration Configuration => options.Configuration;

    /// <summary>The configuration with its dynamic changes.</summary>
    public CurrentConfiguration Current => current;

    public BrokerIdentity Identity => identity;

    public int Id => identity.NodeId;

    public NodeHistory History => history;

    /// <summary>Created on first use, because it needs the audit. It has no state of its own, so a second instance is harmless.</summary>
    public ChangeLog Changes => field ??= new(options.Logging.CreateLogger(ChangeLog.Name), history.Changes, Audit);

    /// <summary>Null unless the audit of access is on.</summary>
    public AccessAudit? Audit { get; } = options.Configuration.Get(SecurityConfigs.AuditEnable)
        ? new(identity.NodeId, options.Configuration.Get(SecurityConfigs.AuditIntervalMs), options.Time, options.Logging.CreateLogger(AccessAudit.Name))
        : null;

    public NodeChecks Checks { get; } = new();

    public Threads Threads => options.Threads;

    /// <summary>The same threads, for pools that work for all log directories.</summary>
    public required ThreadsWithSpares DiskThreads { get; init; }

    public TimeProvider Time => options.Time;

    public required MemoryBudget Memory { get; init; }

    public ILoggerFactory Logging => options.Logging;

    public Instruments Instruments { get; } = new(
        new(Instruments.MeterName, null, [new("cluster.id", identity.ClusterId), new("node.id", identity.NodeId)]), options.Configuration.Monitoring.MaxSeries);

    /// <summary>True from the end of startup to the beginning of shutdown.</summary>
    public bool IsRunning
    {
        get => _isRunning;
        set => _isRunning = value;
    }

    /// <summary>The owners of the background work of all parts, also of one whose constructor has failed.</summary>
    public IReadOnlyList<NodeTasks> AllTasks => _tasks;

    public Task Failed => _failed.Task;

    /// <summary>Reports that the node cannot continue. Its owner stops it.</summary>
    public void Fail(Exception reason) => _failed.Fail(reason);

    /// <summary>Creates the owner of a part's background work.</summary>
    public NodeTasks NewTasks(ILogger logger)
    {
        var tasks = new NodeTasks(Threads, Time, logger);
        _tasks.Add(tasks);
        return tasks;
    }

    public Random NewRandom() => new(random.Next());

    /// <summary>Subscribes to changes that happen while the node runs, but not to those that it catches up on at startup or from a snapshot.</summary>
    public IMetadataPublisher OnLiveChange(Action<MetadataChange> receive) => new LiveSubscriber(this, receive);

    private sealed class LiveSubscriber(NodeContext node, Action<MetadataChange> receive) : IMetadataPublisher
    {
        public void OnMetadataChange(MetadataChange change)
        {
            // A snapshot arrives as a change from the empty image, in which every topic looks new.
            if (node.IsRunning && !change.Delta.Image.IsEmpty)
            {
                receive(change);
            }
        }
    }
}
