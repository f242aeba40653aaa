using Barnabas.Client.Clusters;
using Barnabas.Protocol.Apis;
using Microsoft.Extensions.Logging;

namespace Barnabas.Network.Brokers;

/// <summary>The log messages of a <see cref="BrokerLink"/>. The event ids in between are used by a client's other messages.</summary>
internal static partial class BrokerLinkLog
{
    [LoggerMessage(EventId = 1, Message = "No connection to broker {Node}: {Reason}")]
    public static partial void CannotConnect(ILogger logger, LogLevel level, BrokerNode node, string reason);

    [LoggerMessage(5, LogLevel.Debug, "{Request} version {Version} to broker {Node}: response after {Ms} ms")]
    public static partial void Answered(ILogger logger, ApiKey request, short version, BrokerNode node, long ms);

    [LoggerMessage(6, LogLevel.Debug, "{Request} version {Version} to broker {Node}: no response within {Ms} ms: {Reason}")]
    public static partial void NotAnswered(ILogger logger, ApiKey request, short version, BrokerNode node, long ms, string reason);

    [LoggerMessage(20, LogLevel.Information, "The SASL session with broker {Node} was not renewed, so the connection is closed: {Reason}")]
    public static partial void NotRenewed(ILogger logger, BrokerNode node, string reason);
}
