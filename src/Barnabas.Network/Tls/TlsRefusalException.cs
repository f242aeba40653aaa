namespace Barnabas.Network.Tls;

/// <summary>A listener and a client cannot agree on TLS. The message is for the operator.</summary>
internal sealed class TlsRefusalException(string message, ReadOnlyMemory<byte> lastWords) : Exception(message)
{
    /// <summary>What to send before closing, so that the client does not take this for a failure of the network; empty if it knows already.</summary>
    public ReadOnlyMemory<byte> LastWords => lastWords;
}
