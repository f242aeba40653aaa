using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Clusters;

/// <summary>The log messages about the cluster as a whole.</summary>
internal static partial class ClusterLog
{
    [LoggerMessage(2, LogLevel.Warning, "Cannot fetch metadata: {Reason}")]
    public static partial void NoMetadata(ILogger logger, string reason);

    [LoggerMessage(EventId = 3, Message = "No known broker has answered for {Ms} ms: starting again from the bootstrap addresses")]
    public static partial void Rebootstrap(ILogger logger, LogLevel level, long ms);

    [LoggerMessage(4, LogLevel.Debug, "Cluster {ClusterId}: {Brokers} brokers")]
    public static partial void Found(ILogger logger, string? clusterId, int brokers);

    [LoggerMessage(7, LogLevel.Error, "No broker has answered for {Seconds} s; bootstrap.servers is {Servers}. The last error: {Reason}")]
    public static partial void Unreachable(ILogger logger, long seconds, string servers, string? reason);

    [LoggerMessage(20, LogLevel.Debug, "{Broker} did not list the cluster's brokers: {Reason}")]
    public static partial void NoBrokerList(ILogger logger, BrokerNode broker, string reason);

    [LoggerMessage(21, LogLevel.Warning, "{Explanation}")]
    public static partial void AdvertisedAddress(ILogger logger, string explanation);
}
