using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Network.Serving;

namespace Barnabas.Broker.Backups;

/// <summary>Finds out whether a broker is unusable without SCRAM users, which exist only in the metadata. Pure.</summary>
internal static class ScramLogins
{
    public static string NameOf(sbyte mechanism) => mechanism == 1 ? "SCRAM-SHA-256" : "SCRAM-SHA-512";

    /// <summary>Returns the mechanisms of which one needs a user, or null if there is another way to log in.</summary>
    public static string[]? RequiredBy(BrokerConfiguration broker)
    {
        // Only the nodes have certificates for an inter-broker listener.
        string[] ways =
        [
            .. from listener in broker.Listeners
               where !broker.ControllerListenerNames.Contains(listener.Name)
               where listener.SecurityProtocol != SecurityProtocol.Ssl || listener.Name != broker.InterBrokerListenerName
               from way in WaysOf(broker, listener)
               select way.ToUpperInvariant(),
        ];
        return ways.Length > 0 && ways.All(static way => way.StartsWith("SCRAM-", StringComparison.Ordinal)) ? [.. ways.Distinct()] : null;
    }

    private static IReadOnlyList<string> WaysOf(BrokerConfiguration broker, ListenerEndpoint listener) =>
        listener.SecurityProtocol is SecurityProtocol.SaslPlaintext or SecurityProtocol.SaslSsl
            ? broker.OfListener(listener.Name).Get(SaslConfigs.SaslEnabledMechanisms) ?? []
            : [$"{listener.SecurityProtocol}"];
}
