using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Hosting;

/// <summary>Log messages about a broker's startup and shutdown.</summary>
internal static partial class BrokerLog
{
    /// <summary>The name of the logger for the node as a whole.</summary>
    public const string Name = "Barnabas.Broker.KafkaBroker";

    [LoggerMessage(Level = LogLevel.Information, Message = "Starting Barnabas {Version} on {Runtime} ({Platform})")]
    public static partial void Starting(ILogger logger, string version, string runtime, string platform);

    [LoggerMessage(Level = LogLevel.Information, Message = "Broker {NodeId} of cluster {ClusterId} started in {Milliseconds:F0} ms")]
    public static partial void Started(ILogger logger, int nodeId, string clusterId, double milliseconds);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The node starts a second time. {Reason}")]
    public static partial void StartingAgain(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Critical, Message = "Node {NodeId} cannot continue: {Reason}")]
    public static partial void CannotContinue(ILogger logger, int nodeId, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "Broker {NodeId} is stopping: it accepts no new connections, and finishes the requests in progress")]
    public static partial void Stopping(ILogger logger, int nodeId);

    [LoggerMessage(Level = LogLevel.Information, Message = "Broker {NodeId} has stopped cleanly")]
    public static partial void Stopped(ILogger logger, int nodeId);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Broker {NodeId} has stopped, but could not close the logs in {Directories} cleanly. Check the disk and its free space. "
            + "The next start recovers those logs")]
    public static partial void StoppedUncleanly(ILogger logger, int nodeId, string directories);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Broker {NodeId} has stopped after a failure: {Reason}")]
    public static partial void StoppedAfterFailure(ILogger logger, int nodeId, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "This process may have {Limit} files and connections open: at most {Share} clients can connect at a time. For more, raise the limit (ulimit -Hn, LimitNOFILE of a systemd service, --ulimit nofile of a container)")]
    public static partial void FewOpenFiles(ILogger logger, int limit, int share);

    [LoggerMessage(Level = LogLevel.Information, Message = "All other controllers have stopped, so nobody can take over the partitions of this broker")]
    public static partial void LastToStop(ILogger logger);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The controlled shutdown was not complete: {Reason}")]
    public static partial void ShutdownIncomplete(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Tiered storage is off on this broker, nothing is backed up, and replicas of tiered topics stay offline, because {Reason}")]
    public static partial void NoTieredStorage(ILogger logger, string reason);
}
