using Barnabas.Broker.Configuration;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Requests;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Management;

namespace Barnabas.Broker.LogDirs;

/// <summary>The log directories and their logs, which are opened, and recovered if necessary, when the part is created.</summary>
internal sealed class StoragePart : NodePart
{
    private readonly NodeContext _node;
    private bool _isClosed;
    private bool _isKilled;

    public StoragePart(NodeContext node, StorageContext context)
    {
        (_node, Context) = (node, context);
        Logs = OpenLogs(node.Configuration, context);
        BrokerEpoch = Logs.PreviousBrokerEpoch;
        Cordon(node.Current.Value);
        node.Current.Changed += Cordon;
    }

    /// <summary>Raised when a directory has failed and the node continues with the others.</summary>
    public event Action? DirectoryLost;

    public StorageContext Context { get; }

    public LogManager Logs { get; }

    /// <summary>The replicas that this broker cannot serve, although their directory is online.</summary>
    public WithdrawnReplicas Withdrawn { get; } = new();

    /// <summary>The epoch that a clean shutdown or a failed start writes to disk.</summary>
    public long BrokerEpoch { get; set; }

    /// <summary>After the stop, the log directories that have no marker of a clean shutdown, because they have failed or are full.</summary>
    public IReadOnlyList<string> UncleanDirectories { get; private set; } = [];

    public override IEnumerable<IApiHandler> HandlersFor(HandlerSite site) =>
        [new DescribeLogDirsHandler(Logs, () => _node.Current.Value), .. site.IsOfController ? [new AssignReplicasToDirsHandler(site.Controller)] : Array.Empty<IApiHandler>()];

    public override Task StopAsync()
    {
        _isClosed = true;
        Logs.Shutdown(BrokerEpoch);
        UncleanDirectories =
        [
            .. from directory in Logs.Directories
               where !directory.IsOnline || !CleanShutdownFile.Exists(Context.Disk, directory.DirectoryPath)
               select directory.DirectoryPath,
        ];
        return Task.CompletedTask;
    }

    public override Task KillAsync()
    {
        _isKilled = true;
        return Task.CompletedTask;
    }

    public override ValueTask DisposeAsync()
    {
        if (_isKilled)
        {
            Logs.Dispose();
        }
        else if (!_isClosed)
        {
            CloseAfterFailedStart();
        }

        return ValueTask.CompletedTask;
    }

    private void Cordon(BrokerConfiguration configuration)
    {
        foreach (var directory in Logs.Directories)
        {
            directory.IsCordoned = CordonedLogDirs.Contain(configuration, directory);
        }
    }

    /// <summary>This counts as a clean shutdown, so that the next start need not recover the logs again, and the controller does not take their records for lost.</summary>
    private void CloseAfterFailedStart()
    {
        Logs.RestoreHighWatermarks();
        Logs.Shutdown(BrokerEpoch);
    }

    private LogManager OpenLogs(BrokerConfiguration configuration, StorageContext storage)
    {
        var config = configuration.TopicDefaults.Log with { IsProvisional = true };
        LogManager? logs = null;
        logs = LogManager.Open(new()
        {
            LogDirectories = configuration.LogDirs,
            Context = storage,
            HostMemory = configuration.ZooKeeper.ReportsCleanStops ? _node.Options.HostMemory : null,
            ConfigOf = _ => config,
            IsCleanupPaused = () => _node.Current.IsCleanupPaused,
            RecoveryThreadsPerDirectory = configuration.NumRecoveryThreadsPerDataDir,
            InitialTaskDelayMs = configuration.LogInitialTaskDelayMs,
            RetentionCheckIntervalMs = configuration.LogRetentionCheckIntervalMs,
            RecoveryCheckpointIntervalMs = configuration.LogFlushOffsetCheckpointIntervalMs,
            StartOffsetCheckpointIntervalMs = configuration.LogFlushStartOffsetCheckpointIntervalMs,
            ProducerExpirationCheckIntervalMs = configuration.ProducerIdExpirationCheckIntervalMs,
            OnDirectoryFailure = directory =>
            {
                if (configuration.ZooKeeper.HasMetadataLog && directory.DirectoryPath == LogDirectory.FullPath(configuration.MetadataLogDir))
                {
                    _node.Fail(new IOException($"{directory.DirectoryPath}, which holds the metadata log, has failed."));
                }
                else if (logs?.Directories.Any(static other => other.IsOnline) == false)
                {
                    _node.Fail(new IOException($"{directory.DirectoryPath}, the last log directory that was online, has failed."));
                }
                else
                {
                    DirectoryLost?.Invoke();
                }
            },
        });
        logs.Checkpoints.PendingLosses = [.. logs.Missing.Keys];
        return logs;
    }
}
