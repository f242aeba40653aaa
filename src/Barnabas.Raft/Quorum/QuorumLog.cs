using Microsoft.Extensions.Logging;

namespace Barnabas.Raft.Quorum;

internal static partial class QuorumLog
{
    [LoggerMessage(LogLevel.Error, "The quorum's {Request} to node {NodeId} failed unexpectedly, and will be retried")]
    public static partial void RequestFailed(ILogger logger, Exception failure, string request, int nodeId);
}
