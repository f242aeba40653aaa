using Barnabas.Broker.Configuration.Definitions;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Configuration;

/// <summary>Warnings about configuration keys that have no effect or are in conflict.</summary>
internal static partial class ConfigurationLog
{
    public static void WarnOfKeysWithoutEffect(ILogger logger, BrokerConfiguration configuration)
    {
        if (configuration.UnknownKeys.Count > 0)
        {
            UnknownKeys(logger, configuration.Unknown.ForLog());
        }

        foreach (string error in configuration.HarmlessMisspellings)
        {
            HarmlessMisspelling(logger, error);
        }

        if (RemoteStoreSettings.Read(configuration).UnusedKeys is { Length: > 0 } unused)
        {
            UnusedStoreKeys(logger, unused);
        }

        if (configuration.KeysNotActedOn is { Count: > 0 } notActedOn)
        {
            KeysNotActedOn(logger, string.Join(", ", notActedOn));
        }
    }

    /// <summary>Returns a callback for each dynamic change of the configuration. It warns once about each key that has no effect, and about each invalid value.</summary>
    public static Action<BrokerConfiguration> WarnOfDynamicKeysWithoutEffect(ILogger logger)
    {
        HashSet<string> told = new(StringComparer.Ordinal);
        return changed =>
        {
            foreach (string error in changed.Objections.Where(told.Add))
            {
                DynamicValueInvalid(logger, error);
            }

            string[] added = [.. changed.DynamicKeysNotActedOn.Where(told.Add)];
            if (added.Length > 0)
            {
                DynamicKeysNotActedOn(logger, string.Join(", ", added));
            }
        };
    }

    /// <summary>Warns at each change of the configuration, because the disks fill if the pause is forgotten.</summary>
    internal static void WarnOfPausedCleanup(ILogger logger, BrokerConfiguration configuration)
    {
        if (configuration.Get(LogsConfigs.LogCleanupPaused))
        {
            CleanupPaused(logger, LogsConfigs.LogCleanupPaused.Name);
        }
    }

    /// <summary>Warns about topic keys that only clients and tools of Kafka 3.9 still set.</summary>
    public static void WarnOfTopicKeysWithoutEffect(ILogger logger, string topic, IReadOnlyDictionary<string, string> values, IReadOnlyDictionary<string, string> before)
    {
        string[] added =
        [
            .. values.Where(pair => ConfigTable.Topic[pair.Key].Status == ConfigStatus.Only39 && before.GetValueOrDefault(pair.Key) != pair.Value).Select(static pair => $"{pair.Key}={pair.Value}"),
        ];
        if (added.Length > 0)
        {
            TopicKeysDropped(logger, topic, string.Join(", ", added));
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Retention and compaction are paused, as after a recovery of the quorum, so the disks fill. Check the retention and "
            + "the cleanup policy of the topics, and then delete the setting {Key}")]
    private static partial void CleanupPaused(ILogger logger, string key);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Error} This does not stop the node, because the correction would change nothing")]
    private static partial void HarmlessMisspelling(ILogger logger, string error);

    [LoggerMessage(Level = LogLevel.Warning, Message = "A dynamic value cannot be used on this node: {Error}")]
    private static partial void DynamicValueInvalid(ILogger logger, string error);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Topic {Topic} sets keys that Kafka 4 has dropped, which have no effect: {Keys}")]
    private static partial void TopicKeysDropped(ILogger logger, string topic, string keys);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Configuration keys that were set dynamically, but have no effect on a running broker yet: {Keys}")]
    private static partial void DynamicKeysNotActedOn(ILogger logger, string keys);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Unknown configuration keys, which have no effect: {Keys}")]
    private static partial void UnknownKeys(ILogger logger, string keys);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Configuration keys that have no effect on the remote store: {Keys}")]
    private static partial void UnusedStoreKeys(ILogger logger, string keys);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Configuration keys that are set but not acted on yet: {Keys}")]
    private static partial void KeysNotActedOn(ILogger logger, string keys);
}
