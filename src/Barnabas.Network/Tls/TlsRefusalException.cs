namespace Barnabas.Network.Tls;

/// <summary>A listener and a client cannot agree on TLS. The message is for the operator.</summary>
internal sealed class TlsRefusalException(string message, ReadOnlyMemory<byte> finalMessage) : Exception(message)
{
    /// <summary>What to send before closing, so that the client does not mistake this for a network failure; empty if it already knows.</summary>
    public ReadOnlyMemory<byte> FinalMessage => finalMessage;
}
