namespace Barnabas.Network.Brokers;

/// <summary>How ready a <see cref="BrokerLink"/> is for a request; lower values are better.</summary>
internal enum LinkState
{
    Connected,

    /// <summary>Not connected, but free to connect.</summary>
    Idle,
    Connecting,

    /// <summary>In backoff after a failure: requests fail immediately.</summary>
    Paused,
}
