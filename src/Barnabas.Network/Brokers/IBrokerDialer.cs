using Barnabas.Network.Connecting;

namespace Barnabas.Client.Clusters;

/// <summary>Opens connections to brokers. The dialers of <c>Barnabas.Testing</c> run a client without a real network. Thread-safe.</summary>
public interface IBrokerDialer
{
    /// <summary>Connects to an address.</summary>
    /// <exception cref="IOException">Nothing is listening there, or connecting takes longer than the options allow.</exception>
    internal Task<KafkaConnection> ConnectAsync(string host, int port, KafkaConnectionOptions options, CancellationToken cancellation);
}
