using Barnabas.Network.Connecting;

namespace Barnabas.Client.Clusters;

/// <summary>Opens connections to brokers; replace it to run a client without a real network. Thread-safe.</summary>
public interface IBrokerDialer
{
    /// <summary>Connects to an address.</summary>
    /// <exception cref="IOException">Nothing is listening there, or connecting takes longer than the options allow.</exception>
    Task<KafkaConnection> ConnectAsync(string host, int port, KafkaConnectionOptions options, CancellationToken cancellation);
}
