using Barnabas.Protocol.Wire;

namespace Barnabas.Network.Brokers;

/// <summary>
/// A response whose byte and record fields are slices of a pooled frame, so they are valid only until <see cref="Dispose"/>. The caller that sent the request
/// owns it.
/// </summary>
internal sealed class BrokerAnswer<TResponse>(TResponse response, short version, IDisposable frame) : IDisposable
    where TResponse : IResponse
{
    public TResponse Response { get; } = response;

    /// <summary>The API version of the request and the response.</summary>
    public short Version { get; } = version;

    public void Dispose() => frame.Dispose();
}
