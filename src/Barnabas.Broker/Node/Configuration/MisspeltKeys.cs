using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Network.Security;
using Barnabas.Network.Serving;
using Barnabas.Network.Tls;
using Barnabas.Protocol.Java;

namespace Barnabas.Broker.Configuration;

/// <summary>
/// Finds the keys of a node that were evidently meant for a setting, but have no effect. They are refused and not applied,
/// because the node may have run without them, for example in another data directory. Stateless.
/// </summary>
internal static class MisspeltKeys
{
    public static IEnumerable<string> Errors(BrokerConfiguration node, IReadOnlyDictionary<string, string> file)
    {
        foreach ((string key, string value) in file)
        {
            if ((ErrorOf(key, value, file, node) ?? ErrorOfListener(key, node)) is { } error)
            {
                yield return error;
            }
        }

        if (ErrorOfSuperUsers(node) is { } subject)
        {
            yield return $"{SecurityConfigs.SuperUsers} has a misspelt subject. {subject}";
        }
    }

    /// <summary>Returns null unless a key among these settings was meant as another one, which lacks its value.</summary>
    public static string? ErrorOf(string key, string value, IReadOnlyDictionary<string, string> settings, BrokerConfiguration node) =>
        !ConfigTable.Broker.TryFind(key, out _)
        && MeantKeys.Of(key, value, node.ListenerSecurityProtocolMap.Keys) is { } meaning
        && !meaning.AppliesIn(settings, value)
            ? meaning.Error
            : null;

    /// <summary>Mapping rules can give a user any name. A wrong spelling beside the right one does no harm.</summary>
    private static string? ErrorOfSuperUsers(BrokerConfiguration node)
    {
        string[] users = [.. JavaText.Items(node.TextOf(SecurityConfigs.SuperUsers.Name), ';').Select(static user => user.Split(':', 2)[^1])];
        return node.AuthorizerClassName is { Length: > 0 }
            && node.Listeners.All(listener => node.OfListener(listener.Name).Text(TlsConfigs.SslPrincipalMappingRules.Name) == "DEFAULT")
            ? users.Where(user => !users.Contains(DistinguishedName.Respell(user))).Select(DistinguishedName.ErrorOfTyped).OfType<string>().FirstOrDefault()
            : null;
    }

    /// <summary>
    /// Nodes that share a file have different listeners. So a listener that the file does not declare is a mistake only if one of this
    /// node's listeners could use the key, and lacks it.
    /// </summary>
    private static string? ErrorOfListener(string key, BrokerConfiguration node)
    {
        if (key.Split('.', 4) is not ["listener", "name", var name, var rest]
            || node.ListenerSecurityProtocolMap.ContainsKey(name.ToUpperInvariant())
            || !ConfigTable.Broker.TryFindWithListenerPrefix(key, out ConfigDefinition? definition)
            || MeantKeys.Of(key, value: "", node.ListenerSecurityProtocolMap.Keys) is not null)
        {
            return null;
        }

        return node.Listeners.Where(listener => CouldUse(listener) && node.TextOf(ConfigTable.OfListener(listener.Name, rest)) is null)
            .Select(listener => $"The key {key} has no effect, because there is no listener {name.ToUpperInvariant()}: write "
                + $"{ConfigTable.OfListener(listener.Name, rest)}, or add another node's listener to {ListenersConfigs.ListenerSecurityProtocolMap}.")
            .FirstOrDefault();

        bool CouldUse(ListenerEndpoint listener) => definition.Name.Split('.')[0] switch
        {
            "ssl" => listener.SecurityProtocol.HasTls,
            "sasl" => listener.SecurityProtocol.HasSasl && (rest == definition.Name || Offers(listener, rest.Split('.')[0])),
            _ => Typos.AreWithin(name, listener.Name, typos: 2),
        };

        bool Offers(ListenerEndpoint listener, string mechanism) =>
            ConfigValue.ParseList(node.OfListener(listener.Name).Text(SaslConfigs.SaslEnabledMechanisms.Name) ?? "")
                .Contains(mechanism, StringComparer.OrdinalIgnoreCase);
    }
}
