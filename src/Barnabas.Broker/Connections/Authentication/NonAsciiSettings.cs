using System.Text;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Network.Sasl;

namespace Barnabas.Broker.Authentication;

/// <summary>
/// Finds the settings with names or secrets that Java may read differently. It reads properties files as ISO-8859-1, so an unescaped <c>ä</c> in a UTF-8 file
/// is
/// <c>Ã¤</c> to Apache Kafka and its clients. Stateless.
/// </summary>
internal static class NonAsciiSettings
{
    private static readonly string[] Keys =
    [
        SecurityConfigs.SuperUsers.Name,
        SecurityConfigs.DelegationTokenSecretKey.Name,
        TlsConfigs.SslPrincipalMappingRules.Name,
        SaslConfigs.SaslKerberosPrincipalToLocalRules.Name,
    ];

    public static IEnumerable<string> KeysOf(BrokerConfiguration configuration)
    {
        string[] perListener = [.. Keys, .. SaslMechanisms.All.Select(static mechanism => $"{mechanism.ToLowerInvariant()}.sasl.jaas.config")];
        return configuration.Listeners.SelectMany(listener => perListener.Select(key => ConfigTable.OfListener(listener.Name, key)))
            .Concat(Keys)
            .Where(key => !Ascii.IsValid(configuration.TextOf(key)));
    }
}
