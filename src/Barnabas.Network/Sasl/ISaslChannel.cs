namespace Barnabas.Network.Sasl;

/// <summary>Carries the messages of one login to a broker.</summary>
internal interface ISaslChannel
{
    /// <summary>The broker's host name.</summary>
    string Host { get; }

    /// <summary>Sends a message and returns the broker's reply.</summary>
    /// <exception cref="SaslException">The broker refuses the login.</exception>
    Task<byte[]> ExchangeAsync(byte[] message);
}
