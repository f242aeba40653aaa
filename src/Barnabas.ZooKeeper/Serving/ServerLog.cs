using System.Net;
using Microsoft.Extensions.Logging;

namespace Barnabas.ZooKeeper.Serving;

internal static partial class ServerLog
{
    [LoggerMessage(LogLevel.Warning, "Closed the connection of {Peer}: {Reason}")]
    public static partial void Refused(this ILogger logger, EndPoint? peer, string reason);

    [LoggerMessage(LogLevel.Debug, "The connection of {Peer} has ended: {Reason}")]
    public static partial void ConnectionEnded(this ILogger logger, EndPoint? peer, string reason);

    [LoggerMessage(LogLevel.Error, "Closed the connection of {Peer} after an unexpected failure")]
    public static partial void ConnectionFailed(this ILogger logger, Exception failure, EndPoint? peer);

    [LoggerMessage(LogLevel.Warning, "Cannot reach server {Id} at {Host}:{Port}: {Reason}")]
    public static partial void Unreachable(this ILogger logger, int id, string host, int port, string reason);

    [LoggerMessage(LogLevel.Information, "Session 0x{SessionId:x} expires after {TimeoutMs} ms of silence")]
    public static partial void Expiring(this ILogger logger, long sessionId, int timeoutMs);

    [LoggerMessage(LogLevel.Information, "Serving clients as {Mode} in epoch {Epoch}")]
    public static partial void Serving(this ILogger logger, string mode, int epoch);

    [LoggerMessage(LogLevel.Warning, "Not serving clients until a majority of the ensemble has a leader that this server can reach")]
    public static partial void NotServing(this ILogger logger);

    [LoggerMessage(LogLevel.Information, "Imported Apache ZooKeeper's data as of zxid 0x{Zxid:x}. The files in {Directory}, which end at 0x{OwnZxid:x}, are unchanged and no longer used")]
    public static partial void Imported(this ILogger logger, long zxid, string directory, long ownZxid);

    [LoggerMessage(LogLevel.Warning, "Other users may be able to read the data in {Directory}, because its rights cannot be changed: {Reason} "
        + "As the directory's owner, run chmod -R o-rwx on it")]
    public static partial void NotPrivate(this ILogger logger, string directory, string reason);

    [LoggerMessage(LogLevel.Warning, "Skipping the snapshot {Path}: {Reason}")]
    public static partial void SkippedSnapshot(this ILogger logger, string path, string reason);

    [LoggerMessage(LogLevel.Critical, "The ZooKeeper server is stopping")]
    public static partial void Failed(this ILogger logger, Exception failure);
}
