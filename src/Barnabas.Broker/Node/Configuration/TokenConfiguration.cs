using Barnabas.Metadata.Security;
using static Barnabas.Broker.Configuration.Definitions.SecurityConfigs;

namespace Barnabas.Broker.Configuration;

/// <summary>The keys of server.properties about delegation tokens. Stateless.</summary>
internal static class TokenConfiguration
{
    extension(BrokerConfiguration configuration)
    {
        public TokenSettings TokenSettings => new(
            configuration.Get(DelegationTokenSecretKey) ?? configuration.Get(DelegationTokenMasterKey),
            configuration.Get(DelegationTokenExpiryTimeMs),
            configuration.Get(DelegationTokenMaxLifetimeMs));

        public long TokenExpiryCheckIntervalMs => configuration.Get(DelegationTokenExpiryCheckIntervalMs);
    }
}
