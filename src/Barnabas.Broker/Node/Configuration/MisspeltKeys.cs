using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Network.Security;
using Barnabas.Network.Serving;
using Barnabas.Network.Tls;
using Barnabas.Protocol.Java;

namespace Barnabas.Broker.Configuration;

/// <summary>
/// Finds the keys of a node that were evidently meant for a setting, but have no effect. They are never applied,
/// because the node may have run without them, for example in another data directory. Stateless.
/// </summary>
internal static class MisspeltKeys
{
    public static IEnumerable<Misspelling> Find(BrokerConfiguration node)
    {
        foreach ((string key, string value) in node.File)
        {
            if ((OfKey(key, value, node) ?? OfListener(key, value, node)) is { } misspelling)
            {
                yield return misspelling;
            }
        }

        if (ErrorOfSuperUsers(node) is { } subject)
        {
            string key = SecurityConfigs.SuperUsers.Name;
            yield return new Misspelling(key, [], $"{key} has a misspelt subject. {subject}", Matters: true);
        }
    }

    /// <summary>Returns null unless a key among these dynamic settings was meant as another one, which lacks its value.</summary>
    public static string? ErrorOf(string key, string value, IReadOnlyDictionary<string, string> settings, BrokerConfiguration node) =>
        !ConfigTable.Broker.TryFind(key, out _)
        && MeantKeys.Of(key, value, node.ListenerSecurityProtocolMap.Keys) is { } meaning
        && !meaning.AppliesIn(settings, value)
            ? meaning.Error
            : null;

    private static Misspelling? OfKey(string key, string value, BrokerConfiguration node)
    {
        if (ConfigTable.Broker.TryFind(key, out _) || MeantKeys.Of(key, value, node.ListenerSecurityProtocolMap.Keys) is not { } meaning)
        {
            return null;
        }

        // A listener's key in its right spelling is meant as itself.
        return meaning.Names.Contains(key) ? null : new Misspelling(key, meaning.Names, meaning.Error, meaning.WouldChange(node, value));
    }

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
    private static Misspelling? OfListener(string key, string value, BrokerConfiguration node)
    {
        if (key.Split('.', 4) is not ["listener", "name", var name, var rest]
            || node.ListenerSecurityProtocolMap.ContainsKey(name.ToUpperInvariant())
            || !ConfigTable.Broker.TryFindWithListenerPrefix(key, out ConfigDefinition? definition)
            || MeantKeys.Of(key, value: "", node.ListenerSecurityProtocolMap.Keys) is not null)
        {
            return null;
        }

        string[] lacking =
        [
            .. from listener in node.Listeners
               let own = ConfigTable.OfListener(listener.Name, rest)
               where CouldUse(listener) && node.TextOf(own) is null
               select own,
        ];
        if (lacking.Length == 0)
        {
            return null;
        }

        string? changing = Array.Find(lacking, own => SettingEffect.WouldChange(node, own, value));
        string meant = changing ?? lacking[0];
        string error = $"The key {key} has no effect, because there is no listener {name.ToUpperInvariant()}: write {meant}, "
            + $"or add another node's listener to {ListenersConfigs.ListenerSecurityProtocolMap}.";
        return new Misspelling(key, [meant], error, Matters: changing is not null);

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
