using Barnabas.Protocol.Errors;

namespace Barnabas.Network.Brokers;

/// <summary>A request got no usable response. <see cref="Code"/> gives the reason, as one of Kafka's error codes.</summary>
internal sealed class BrokerLinkException(ErrorCode code, string message, Exception? cause = null) : IOException(message, cause)
{
    public ErrorCode Code { get; } = code;
}
