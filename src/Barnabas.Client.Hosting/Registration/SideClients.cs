using Barnabas.Client.Administration;

namespace Barnabas.Client.Hosting.Registration;

/// <summary>Gives the additional clients of a service the connection settings of its consumer. Stateless.</summary>
internal static class SideClients
{
    /// <summary>The caller disposes the client.</summary>
    public static AdminClient AdminLike(ClientOptions like) => new(like as AdminOptions ?? Connect(new AdminOptions(), like));

    public static TOptions Connect<TOptions>(TOptions options, ClientOptions like)
        where TOptions : ClientOptions
    {
        return (TOptions)((ClientOptions)options with
        {
            BootstrapServers = like.BootstrapServers,
            ClientId = like.ClientId,
            SecurityProtocol = like.SecurityProtocol,
            Tls = like.Tls,
            Sasl = like.Sasl,
            SocketConnectionSetupTimeoutMs = like.SocketConnectionSetupTimeoutMs,
            SocketConnectionSetupTimeoutMaxMs = like.SocketConnectionSetupTimeoutMaxMs,
            ConnectionsMaxIdleMs = like.ConnectionsMaxIdleMs,
            MetadataMaxAgeMs = like.MetadataMaxAgeMs,
            MetadataRecoveryStrategy = like.MetadataRecoveryStrategy,
            MetadataClusterCheckEnable = like.MetadataClusterCheckEnable,
            EnableMetricsPush = options.EnableMetricsPush && like.EnableMetricsPush,
            Time = like.Time,
            Logging = like.Logging,
            Dialer = like.Dialer,
        });
    }
}
