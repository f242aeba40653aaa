using System.Collections.Frozen;
using Barnabas.Broker.Configuration.Definitions;
using static Barnabas.Broker.Configuration.Definitions.ListenersConfigs;
using static Barnabas.Broker.Configuration.Definitions.TlsConfigs;

namespace Barnabas.Broker.Configuration;

/// <summary>Checks which keys of a running broker may change, and to which values. Clients receive the messages with INVALID_REQUEST.</summary>
internal static class DynamicBrokerRules
{
    private static readonly FrozenSet<string> OnlyOfListeners = FrozenSet.Create(
        StringComparer.Ordinal,
        SslKeystoreType.Name,
        SslKeystoreLocation.Name,
        SslKeystorePassword.Name,
        SslKeystoreKey.Name,
        SslKeystoreCertificateChain.Name,
        SslKeyLocation.Name,
        SslCertificateLocation.Name,
        SslKeyPassword.Name,
        SslTruststoreType.Name,
        SslTruststoreLocation.Name,
        SslTruststorePassword.Name,
        SslTruststoreCertificates.Name);

    private static readonly FrozenSet<string> NeverZero =
        FrozenSet.Create(StringComparer.Ordinal, MaxConnections.Name, MaxConnectionCreationRate.Name);

    private static readonly ConfigKey<int>[] Threads =
    [
        ServerConfigs.BackgroundThreads,
        CleaningConfigs.LogCleanerThreads,
        ServerConfigs.NumIoThreads,
        NumNetworkThreads,
        LogsConfigs.NumRecoveryThreadsPerDataDir,
        ReplicationConfigs.NumReplicaFetchers,
    ];

    /// <summary>Checks dynamic values for one broker, or for all brokers if <paramref name="isPerBroker"/> is false. Returns null if they are valid.</summary>
    public static string? Validate(IReadOnlyDictionary<string, string> values, bool isPerBroker)
    {
        // Keys that Kafka 4 does not know may be set, because plug-ins may read them.
        string[] readOnly = [.. values.Keys.Where(name => Find(name) is { IsDynamic: false })];
        if (readOnly.Length > 0)
        {
            return $"Cannot update these configs dynamically: {SetOf(readOnly)}";
        }

        string[] ofListeners = [.. values.Keys.Where(OnlyOfListeners.Contains)];
        if (ofListeners.Length > 0)
        {
            return $"These security configs can be dynamically updated only per-listener using the listener prefix: {SetOf(ofListeners)}";
        }

        string[] perBroker = [.. values.Keys.Where(name => Find(name) is { UpdateMode: ConfigUpdateMode.PerBroker })];
        if (!isPerBroker && perBroker.Length > 0)
        {
            return $"Cannot update these configs at default cluster level, broker id must be specified: {SetOf(perBroker)}";
        }

        foreach ((string name, string text) in values)
        {
            if (Find(name) is not { } definition)
            {
                continue;
            }

            if (!ConfigValue.TryParse(definition, text, out object? value, out string? error))
            {
                return error;
            }

            if (ProtectiveSettings.ErrorOf(name, text) is { } reason)
            {
                return reason;
            }

            if (NeverZero.Contains(definition.Name) && value is 0)
            {
                return ConfigValue.InvalidMessage(name, text, "Value must be at least 1: nobody could connect any more to change it back");
            }
        }

        return null;
    }

    /// <summary>
    /// Like Kafka, refuses to shrink a thread pool to less than half its size or to grow it to more than double in one change. Returns null if the change is
    /// valid.
    /// </summary>
    public static string? FaultOfThreads(BrokerConfiguration current, BrokerConfiguration next)
    {
        foreach (var key in Threads)
        {
            int before = current.Get(key);
            int after = next.Get(key);
            string? bound = after == before ? null
                : after < 1 ? "value should be at least 1"
                : after < before / 2 ? $"value should be at least half the current value {before}"
                : after > before * 2L && before > 0 ? $"value should not be greater than double the current value {before}"
                : null;
            if (bound is not null)
            {
                return $"Dynamic thread count update validation failed for {key}={after}, {bound}";
            }
        }

        return null;
    }

    private static ConfigDefinition? Find(string name) =>
        ConfigTable.Broker.TryFindWithListenerPrefix(name, out ConfigDefinition? definition) && definition.Status != ConfigStatus.Only39 ? definition : null;

    private static string SetOf(IEnumerable<string> names) => $"[{string.Join(", ", names)}]";
}
