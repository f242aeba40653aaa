using Barnabas.Metadata.Security;

namespace Barnabas.Broker.Configuration;

/// <summary>The keys of server.properties about delegation tokens. Stateless.</summary>
internal static class TokenConfiguration
{
    extension(BrokerConfiguration configuration)
    {
        public TokenSettings TokenSettings => new(
            (string?)(configuration.Value("delegation.token.secret.key") ?? configuration.Value("delegation.token.master.key")),
            (long)configuration.Value("delegation.token.expiry.time.ms")!,
            (long)configuration.Value("delegation.token.max.lifetime.ms")!);

        public long TokenExpiryCheckIntervalMs => (long)configuration.Value("delegation.token.expiry.check.interval.ms")!;
    }
}
