using System.Globalization;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;
using Barnabas.Metadata.Control.Configs;
using Barnabas.Metadata.Rules;

namespace Barnabas.Operations.Settings;

/// <summary>Finds the <see cref="Retention"/> of each topic before and after a change, and counts the difference. Thread-safe.</summary>
internal sealed class RetentionPreview(AdminClient admin, TimeProvider time, CancellationToken cancellation)
{
    private const int TopicsPerRequest = 250;

    private readonly LossEstimate _loss = new(admin, time, cancellation);

    /// <summary>The values that topics inherit, if the caller knows them. They serve a user who may not describe the brokers.</summary>
    public Func<string, string?>? TopicDefaults { get; init; }

    /// <summary>Takes any change, and sends no request for one that cannot delete records.</summary>
    /// <exception cref="OperationException">A limit is not a number.</exception>
    public Task<Stake> OfAsync(SettingsChange change)
    {
        change.Check();
        var values = change.Values.DistinctBy(static pair => pair.Key).ToDictionary();
        bool isTopic = change.Resource.Type == ConfigResourceType.Topic;

        // The changes of the rule's keys, by the names that topics have for them.
        Dictionary<string, string?> changes = [];
        foreach (string key in Retention.Keys)
        {
            if ((isTopic ? key : Retention.BrokerKeyOf(key)) is { } name && values.TryGetValue(name, out string? value))
            {
                CheckNumber(key, name, value);
                changes[key] = value;
            }
        }

        bool endsPause = values.TryGetValue(OwnKey.CleanupPaused, out string? paused) && !IsTrue(paused);
        return change.Resource.Type switch
        {
            ConfigResourceType.Topic when changes.Count > 0 => OfTopicAsync(change.Resource, changes),
            ConfigResourceType.Broker when changes.Count > 0 || endsPause => OfBrokerAsync(change.Resource, changes, endsPause),
            _ => Task.FromResult(Stake.None),
        };
    }

    private static bool IsTrue(string? text) => bool.TryParse(text, out bool value) && value;

    private static void CheckNumber(string key, string name, string? value)
    {
        if (value is not null && Retention.Limits.Contains(key) && !long.TryParse(value, CultureInfo.InvariantCulture, out _))
        {
            throw new OperationException($"The value of {name} must be a whole number.");
        }
    }

    /// <summary>The value that stands in for an unknown default, so that no loss is missed. Null for a key that needs none.</summary>
    private static string? LeastKeeping(string key) => key switch
    {
        Retention.Policy => "compact,delete",
        _ when Retention.Limits.Contains(key) => "0",
        _ => null,
    };

    /// <summary>The brokers' value for a topic's key, from <paramref name="level"/> or a source that yields to it.</summary>
    private static string? DefaultOf(ConfigDescription? settings, string key, ConfigSource level)
    {
        string? value = ValueOf(Retention.BrokerKeyOf(key));
        if (key != Retention.Time)
        {
            return value;
        }

        return value
            ?? Scaled("log.retention.minutes", TimeSpan.MillisecondsPerMinute)
            ?? Scaled("log.retention.hours", TimeSpan.MillisecondsPerHour);

        // A topic lists the brokers' values as synonyms of its own key.
        string? ValueOf(string? name) => (settings?.Find(name ?? key) ?? settings?.Find(key))?.Synonyms
            .FirstOrDefault(synonym => synonym.Name == name && synonym.Source >= level)?.Value;

        string? Scaled(string name, long factor) => long.TryParse(ValueOf(name), CultureInfo.InvariantCulture, out long number)
            ? (number * factor).ToString(CultureInfo.InvariantCulture)
            : null;
    }

    private async Task<Stake> OfTopicAsync(ConfigResource topic, Dictionary<string, string?> changes)
    {
        var own = (await DescribeAsync([topic]).ConfigureAwait(false))[topic].Value;
        string? unknownDefault = null;
        foreach (string key in changes.Keys.Where(key => changes[key] is null).ToArray())
        {
            string? inherited = await InheritedAsync(own, key).ConfigureAwait(false);
            changes[key] = inherited ?? LeastKeeping(key);
            if (inherited is null && changes[key] is not null)
            {
                unknownDefault ??= key;
            }
        }

        var before = Retention.Of(key => own.Find(key)?.Value);
        var after = Retention.Of(key => changes.GetValueOrDefault(key, own.Find(key)?.Value));
        if (!after.KeepsLessThan(before))
        {
            return Stake.None;
        }

        Stake stake = await CountAsync([new TopicChange(topic.Name, before, after)]).ConfigureAwait(false);
        return stake with { UnknownDefault = unknownDefault };
    }

    /// <summary>The value that a topic has without one of its own; null if that is unknown.</summary>
    private async Task<string?> InheritedAsync(ConfigDescription topic, string key)
    {
        if (topic.Find(key) is { Source: not ConfigSource.DynamicTopic } present)
        {
            return present.Value;
        }

        if (DefaultOf(topic, key, ConfigSource.DynamicBroker) is { } listed)
        {
            return listed;
        }

        var broker = await DescribeBrokerAsync(ConfigResource.AllBrokers).ConfigureAwait(false);
        return broker.IsSuccess ? DefaultOf(broker.Value, key, ConfigSource.DynamicBroker) : TopicDefaults?.Invoke(key);
    }

    /// <summary>Counts the topics that the user may see, and that have no value of their own.</summary>
    private async Task<Stake> OfBrokerAsync(ConfigResource scope, Dictionary<string, string?> changes, bool endsPause)
    {
        var level = scope == ConfigResource.AllBrokers ? ConfigSource.DynamicDefaultBroker : ConfigSource.DynamicBroker;
        var broker = (await DescribeBrokerAsync(scope).ConfigureAwait(false)).Value;
        bool resumes = endsPause && IsTrue(broker.Find(OwnKey.CleanupPaused)?.Value);
        List<TopicChange> all = [];
        var topics = await admin.ListTopicsAsync(new ListTopicsOptions { ListInternal = true }, cancellation).ConfigureAwait(false);
        foreach (var chunk in topics.Select(static topic => ConfigResource.Topic(topic.Name)).Chunk(TopicsPerRequest))
        {
            foreach (var (topic, settings) in await DescribeAsync(chunk).ConfigureAwait(false))
            {
                all.Add(ChangeOf(topic.Name, settings.IsSuccess ? settings.Value : null));
            }
        }

        Stake stake = await CountAsync(all.FindAll(static topic => topic.KeepsLess)).ConfigureAwait(false);
        return stake with { KeepsLess = stake.KeepsLess || ChangeOf("a future topic", settings: null).KeepsLess };

        TopicChange ChangeOf(string topic, ConfigDescription? settings)
        {
            // While the cleanup is paused, a topic keeps everything.
            var before = Retention.Of(key => resumes ? null : Own(key) ?? DefaultOf(broker, key, level));
            return new TopicChange(topic, before, Retention.Of(key => Own(key) ?? DefaultAfter(key)));

            string? Own(string key) => settings?.Find(key) is { Source: ConfigSource.DynamicTopic } entry ? entry.Value : null;
        }

        string? DefaultAfter(string key) => changes.TryGetValue(key, out string? value)
            ? value ?? DefaultOf(broker, key, level + 1) ?? LeastKeeping(key)
            : DefaultOf(broker, key, level);
    }

    private async Task<Stake> CountAsync(List<TopicChange> affected)
    {
        long? records = 0;
        foreach (var alike in affected.GroupBy(static one => (one.Before, one.After), static one => one.Topic))
        {
            records += await _loss.CountAsync([.. alike], alike.Key.Before, alike.Key.After).ConfigureAwait(false);
        }

        return new Stake(KeepsLess: affected.Count > 0, affected.Count, records)
        {
            IsUpperBound = affected.Any(static one => LossEstimate.CompactsMore(one.Before, one.After)),
            LosesTombstones = affected.Any(static one => one.Before.IsCompacted && one.After.KeepsLessBy(Retention.TombstoneTime, one.Before)),
        };
    }

    /// <summary>Any broker stands for all, because only a real one shows the values from its file.</summary>
    private async Task<Outcome<ConfigDescription>> DescribeBrokerAsync(ConfigResource broker)
    {
        if (broker == ConfigResource.AllBrokers)
        {
            // After a response, the least loaded broker is one that runs.
            await admin.DescribeClusterAsync(null, cancellation).ConfigureAwait(false);
            broker = ConfigResource.Broker(admin.Cluster.LeastLoaded());
        }

        return (await DescribeAsync([broker]).ConfigureAwait(false))[broker];
    }

    private Task<Outcomes<ConfigResource, ConfigDescription>> DescribeAsync(ConfigResource[] resources) =>
        admin.DescribeConfigsAsync(resources, new DescribeConfigsOptions { IncludeSynonyms = true }, cancellation);

    private sealed record TopicChange(string Topic, Retention Before, Retention After)
    {
        public bool KeepsLess => After.KeepsLessThan(Before);
    }
}
