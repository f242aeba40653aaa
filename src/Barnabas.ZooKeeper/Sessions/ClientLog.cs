using Barnabas.ZooKeeper.Wire;
using Microsoft.Extensions.Logging;

namespace Barnabas.ZooKeeper.Sessions;

internal static partial class ClientLog
{
    [LoggerMessage(LogLevel.Information, "Session 0x{SessionId:x} is connected to ZooKeeper at {Host}:{Port}, with a timeout of {TimeoutMs} ms")]
    public static partial void Connected(this ILogger logger, long sessionId, string host, int port, int timeoutMs);

    [LoggerMessage(LogLevel.Warning, "No connection to ZooKeeper at {Failure}")]
    public static partial void NotConnected(this ILogger logger, string failure);

    [LoggerMessage(LogLevel.Error, "The connection to ZooKeeper at {Host}:{Port} failed unexpectedly")]
    public static partial void ConnectionBroke(this ILogger logger, Exception failure, string host, int port);

    [LoggerMessage(LogLevel.Error, "The ZooKeeper event {Type} for '{Path}' could not be handled")]
    public static partial void EventFailed(this ILogger logger, Exception failure, EventType type, string path);

    [LoggerMessage(LogLevel.Error, "The ZooKeeper session 0x{SessionId:x} is abandoned after an unexpected failure")]
    public static partial void SessionBroke(this ILogger logger, Exception failure, long sessionId);
}
