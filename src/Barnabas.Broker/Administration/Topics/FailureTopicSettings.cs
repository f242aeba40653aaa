using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Rules;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Topics;

/// <summary>
/// Gives a new topic for failed records the settings of their source, as far as the rules for topics allow. Immutable.
/// </summary>
internal sealed class FailureTopicSettings(MetadataImage image, BrokerConfiguration broker)
{
    private static readonly string MaxBytesKey = TopicConfigs.MaxMessageBytes.Name;
    private static readonly string MinInSyncKey = TopicConfigs.MinInSyncReplicas.Name;

    /// <summary>The settings of a topic for the brokers' own dead letters.</summary>
    public Dictionary<string, string> ForDeadLetters(string name, TopicImage? source)
    {
        Dictionary<string, string> settings = RetentionOf(source, TimeSpan.Zero);
        FitToRules(name, settings, DeadLetterRetention.TimeKey, DeadLetterRetention.SizeKey);
        return settings;
    }

    /// <summary>
    /// Adds to a service's topic the settings that its request lacks. Returns whether they are the source's. That needs
    /// Read on the source, because the client may be allowed to describe the new topic.
    /// </summary>
    public bool Complete(RequestContext context, CreateTopicsRequest.CreatableTopic topic, FailureSource wanted)
    {
        TopicImage? source = context.Has(Right.ReadTopic, wanted.Topic) ? image.Topics.Find(wanted.Topic) : null;
        Dictionary<string, string> settings = RetentionOf(source, wanted.Delay);
        if (source is not null)
        {
            TopicConfiguration configuration = ConfigurationOf(source);

            // An inherited limit may be in the brokers' files, which a controller does not see.
            if (configuration.Overrides.ContainsKey(MaxBytesKey))
            {
                settings[MaxBytesKey] = FailureSource.MaxMessageBytesFor(configuration.Log.MaxMessageBytes);
            }

            // The default number of replicas may be below the source's minimum.
            if (topic.ReplicationFactor > 0 && configuration.Overrides.TryGetValue(MinInSyncKey, out string? minInSync))
            {
                settings[MinInSyncKey] = minInSync;
            }

            // The topic then grows with the cluster, like its source.
            if (source.HasDefaultFactor && topic.ReplicationFactor is > 0 and < DefaultReplicas.MaxFactor)
            {
                topic.ReplicationFactor = -1;
            }
        }

        foreach (var config in topic.Configs.Where(static config => config.Value is not null))
        {
            settings[config.Name] = config.Value!;
        }

        FitToRules(topic.Name, settings, DeadLetterRetention.TimeKey, DeadLetterRetention.SizeKey, MaxBytesKey);
        topic.Configs.RemoveAll(static config => config.Value is not null);
        topic.Configs.AddRange(settings.Select(static pair => new CreateTopicsRequest.CreatableTopicConfig { Name = pair.Key, Value = pair.Value }));
        return source is not null;
    }

    private static string? ValueOf(TopicConfiguration configuration, string key) =>
        configuration.Describe(defaultMinInSync: null).First(entry => entry.Name == key).Value;

    private TopicConfiguration ConfigurationOf(TopicImage? topic) =>
        topic is null ? broker.TopicDefaults : broker.ForTopic(image.Configurations.OfTopic(topic.Name));

    private Dictionary<string, string> RetentionOf(TopicImage? source, TimeSpan delay)
    {
        TopicConfiguration configuration = ConfigurationOf(source);
        return DeadLetterRetention.SettingsFor(
            key => ValueOf(configuration, key), configuration.Overrides.ContainsKey, source?.Partitions.Length ?? 1, delay);
    }

    private void FitToRules(string name, Dictionary<string, string> settings, params string[] keys)
    {
        foreach (string key in keys)
        {
            if ((settings.GetValueOrDefault(key) ?? ValueOf(broker.TopicDefaults, key)) is { } wanted
                && AllowedAmounts.NearestTo(wanted, TopicRules.Of(image), name, key) is var allowed && allowed != wanted)
            {
                settings[key] = allowed;
            }
        }
    }
}
