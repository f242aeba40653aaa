using System.Collections.Immutable;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Network.Security;
using Barnabas.Network.Serving;
using static Barnabas.Broker.Configuration.Definitions.SecurityConfigs;

namespace Barnabas.Broker.Configuration;

/// <summary>
/// Refuses settings that protect something in Apache Kafka and cannot be applied here. With only a warning, the cluster would allow what its operator believes
/// it forbids. Stateless.
/// </summary>
internal static class ProtectiveSettings
{
    /// <summary>The keys that name Java classes, and what to do without them.</summary>
    private static readonly Dictionary<string, string> Plugins = new(StringComparer.Ordinal)
    {
        [ServerConfigs.CreateTopicPolicyClassName.Name] =
            $"so topics would be created unchecked. Remove the key, and set rules for topics: see {TopicRuleSettings.Page}",
        [ServerConfigs.AlterConfigPolicyClassName.Name] =
            $"so configurations would be changed unchecked. Remove the key, and set rules for topics: see {TopicRuleSettings.Page}",
        [QuotasConfigs.ClientQuotaCallbackClass.Name] =
            "so its quotas would not apply. Remove the key, and set quotas with barnabas configs",
        [SecurityProviders.Name] = "so the system's cryptography would be used instead. Remove the key",
        [PrincipalBuilderClass.Name] =
            "so ACLs and quotas would apply to other names. Remove the key; ssl.principal.mapping.rules can rename principals",
    };

    public static IEnumerable<string> Check(BrokerConfiguration configuration, ConfigLayers layers)
    {
        foreach ((string key, string text) in layers.File.Concat(layers.ClusterWide).Concat(layers.PerBroker))
        {
            if (IsRead(key, configuration) && ErrorOf(key, text) is { } error)
            {
                yield return error;
            }
        }

        foreach (string key in layers.File.Keys.Where(TopicRuleSettings.IsOfFamily))
        {
            yield return TopicRuleSettings.Misplaced(key);
        }

        if (!configuration.ZooKeeper.IsMode)
        {
            yield break;
        }

        if (layers.Get(ListenersConfigs.ControlPlaneListenerName) is string name
            && configuration.OfListener(name.ToUpperInvariant()).Protocol is var asked
            && configuration.OfListener(configuration.InterBrokerListenerName).Protocol is var used
                && ((asked.HasTls && !used.HasTls) || (asked.HasSasl && !used.HasSasl)))
        {
            yield return $"{ListenersConfigs.ControlPlaneListenerName} is {name}, "
                + $"but the controller would use the less protected listener {configuration.InterBrokerListenerName}. "
                + $"Remove the key, and consider inter.broker.listener.name={name}.";
        }

        if (configuration.ZooKeeper.PasswordSecret is not null && layers.Get(PasswordEncoderCipherAlgorithm) is string cipher
            && !cipher.Equals(PasswordEncoderCipherAlgorithm.Default, StringComparison.OrdinalIgnoreCase))
        {
            yield return $"{PasswordEncoderCipherAlgorithm} is {cipher}, "
                + $"but Barnabas reads and writes passwords only with {PasswordEncoderCipherAlgorithm.Default}. "
                + "Remove the key, and set the dynamic passwords again.";
        }
    }

    /// <summary>Returns null unless the setting names a Java class other than Apache Kafka's default.</summary>
    public static string? ErrorOf(string key, string text) =>
        ConfigTable.Broker.TryFindWithListenerPrefix(key, out ConfigDefinition? definition) && Plugins.TryGetValue(definition.Name, out string? consequence)
        && text.Trim() is { Length: > 0 } value && value != definition.DefaultText
            ? $"{key} is {SecretText.Redact(value)}, but Barnabas cannot load Java classes, {consequence}."
            : null;

    /// <summary>
    /// Returns why a node must not start with the dynamic values that are already in the metadata; null if it may. Deleting such a value requires a running
    /// node, so the file can override it by naming the default class under the same key.
    /// </summary>
    public static string? ErrorOfStored(BrokerConfiguration configuration, ConfigLayers layers) => (
        from pair in layers.PerBroker.Concat(layers.ClusterWide)
        where IsRead(pair.Key, configuration) && !layers.File.ContainsKey(pair.Key)
        let error = ErrorOf(pair.Key, pair.Value)
        where error is not null && pair.Key.EndsWith(PrincipalBuilderClass.Name, StringComparison.Ordinal)
        select $"{error} It was set dynamically: start with --override {pair.Key}={PrincipalBuilderClass.Default}, "
            + "and delete it with barnabas configs.").FirstOrDefault();

    /// <summary>The listeners that stay as the file has them, because the node has registered their addresses: advertised ones, and the controller's.</summary>
    public static IEnumerable<ListenerEndpoint> FixedListeners(BrokerConfiguration file) => file.Listeners.Where(listener =>
        file.ControllerListenerNames.Contains(listener.Name) || file.AdvertisedListeners.Any(advertised => advertised.Name == listener.Name));

    /// <summary>
    /// The configuration that applies to a listener. A fixed listener is open even if a dynamic value of <c>listeners</c> lacks it, as one does that is older
    /// than the file, and so must still follow changes of its users and stores.
    /// </summary>
    public static BrokerConfiguration ConfigurationOf(string listenerName, BrokerConfiguration current) =>
        current.WithListenersOfFile() is var file && FixedListeners(file).Any(listener => listener.Name == listenerName) ? file : current;

    /// <summary>Refuses a dynamic change that should close a fixed listener, because the listener would stay open. Returns null for any other change.</summary>
    public static string? ErrorOfListeners(BrokerConfiguration current, BrokerConfiguration next)
    {
        var open = FixedListeners(current.WithDynamic(ImmutableDictionary<string, string>.Empty, ImmutableDictionary<string, string>.Empty));
        return open.Intersect(current.Listeners).Except(next.Listeners).Select(static listener =>
            $"A running broker cannot close or change the listener {listener.Name}: change listeners in server.properties, and restart the broker.").FirstOrDefault();
    }

    /// <summary>Files are often shared by nodes with different listeners, and Apache Kafka ignores the keys of a listener that a node does not have.</summary>
    private static bool IsRead(string key, BrokerConfiguration configuration) => Plugins.ContainsKey(key)
        || (key.EndsWith(PrincipalBuilderClass.Name, StringComparison.Ordinal)
            && configuration.Listeners.Any(listener => key.StartsWith(ConfigTable.OfListener(listener.Name, ""), StringComparison.Ordinal)));
}
