using System.Globalization;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;

namespace Barnabas.Operations.Settings;

/// <summary>What a change of settings can delete. <c>Records</c> is an estimate, and null if it is unknown.</summary>
internal sealed record Stake(bool KeepsLess, int Topics, long? Records)
{
    public static Stake None { get; } = new(KeepsLess: false, Topics: 0, Records: 0);
}

/// <summary>Says whether a change of settings keeps less data, and how many records are at stake. Thread-safe.</summary>
internal sealed class RetentionPreview(AdminClient admin, TimeProvider time, CancellationToken cancellation)
{
    private const int TopicsPerRequest = 250;

    private readonly LossEstimate _loss = new(admin, time, cancellation);

    /// <summary>Takes any change, and sends no request for one that cannot delete records.</summary>
    /// <exception cref="OperationException">A limit is not a number.</exception>
    public Task<Stake> OfAsync(SettingsChange change)
    {
        change.Check();
        var values = change.Values.DistinctBy(static pair => pair.Key).ToDictionary();
        return change.Resource.Type switch
        {
            ConfigResourceType.Topic when Retention.AllKeys.Any(values.ContainsKey) => OfTopicAsync(change.Resource, values),
            ConfigResourceType.Broker when Retention.AllKeys.Select(Retention.BrokerKeyOf).Any(values.ContainsKey) =>
                OfBrokerAsync(change.Resource, values),
            _ => Task.FromResult(Stake.None),
        };
    }

    private async Task<Stake> OfTopicAsync(ConfigResource topic, Dictionary<string, string?> changes)
    {
        var own = (await DescribeAsync([topic]).ConfigureAwait(false))[topic].Value;
        var inherited = changes.ContainsValue(null) ? await DescribeBrokerAsync(ConfigResource.AllBrokers).ConfigureAwait(false) : null;
        var broker = inherited is { IsSuccess: true } ? inherited.Value : null;
        var before = Retention.Of(key => own.Find(key)?.Value);
        var after = Retention.Of(key => changes.TryGetValue(key, out string? value)
            ? value ?? DefaultOf(broker, key, ConfigSource.DynamicBroker)
            : own.Find(key)?.Value);
        return after.KeepsLessThan(before)
            ? new Stake(KeepsLess: true, Topics: 1, await _loss.CountAsync([topic.Name], before, after).ConfigureAwait(false))
            : Stake.None;
    }

    /// <summary>Counts the topics that the user may see, and that have no value of their own.</summary>
    private async Task<Stake> OfBrokerAsync(ConfigResource scope, Dictionary<string, string?> changes)
    {
        var level = scope == ConfigResource.AllBrokers ? ConfigSource.DynamicDefaultBroker : ConfigSource.DynamicBroker;
        var broker = (await DescribeBrokerAsync(scope).ConfigureAwait(false)).Value;

        // If the present value is unknown, any limit may keep less.
        string Before(string key) => DefaultOf(broker, key, level) ?? (key == Retention.Policy ? "delete" : "-1");
        string? After(string key) =>
            changes.TryGetValue(Retention.BrokerKeyOf(key), out string? value) ? value ?? DefaultOf(broker, key, level + 1) : Before(key);

        List<(string Topic, Retention Before, Retention After)> all = [];
        var topics = await admin.ListTopicsAsync(new ListTopicsOptions { ListInternal = true }, cancellation).ConfigureAwait(false);
        foreach (var chunk in topics.Select(static topic => ConfigResource.Topic(topic.Name)).Chunk(TopicsPerRequest))
        {
            foreach (var (topic, settings) in await DescribeAsync(chunk).ConfigureAwait(false))
            {
                string? Own(string key) =>
                    settings.IsSuccess && settings.Value.Find(key) is { Source: ConfigSource.DynamicTopic } entry ? entry.Value : null;
                all.Add((topic.Name, Retention.Of(key => Own(key) ?? Before(key)), Retention.Of(key => Own(key) ?? After(key))));
            }
        }

        var affected = all.FindAll(static one => one.After.KeepsLessThan(one.Before));
        long? records = 0;
        foreach (var alike in affected.GroupBy(static one => (one.Before, one.After), static one => one.Topic))
        {
            records += await _loss.CountAsync([.. alike], alike.Key.Before, alike.Key.After).ConfigureAwait(false);
        }

        return new Stake(affected.Count > 0 || Retention.Of(After).KeepsLessThan(Retention.Of(Before)), affected.Count, records);
    }

    /// <summary>The broker's value for a topic's key, from <paramref name="level"/> or a source that yields to it.</summary>
    private static string? DefaultOf(ConfigDescription? broker, string key, ConfigSource level)
    {
        string? ValueOf(string name) =>
            broker?.Find(name)?.Synonyms.FirstOrDefault(synonym => synonym.Name == name && synonym.Source >= level)?.Value;
        string? Scaled(string name, long factor) => long.TryParse(ValueOf(name), CultureInfo.InvariantCulture, out long number)
            ? (number * factor).ToString(CultureInfo.InvariantCulture)
            : null;

        string? value = ValueOf(Retention.BrokerKeyOf(key));
        return key == Retention.Time
            ? value ?? Scaled("log.retention.minutes", TimeSpan.MillisecondsPerMinute) ?? Scaled("log.retention.hours", TimeSpan.MillisecondsPerHour)
            : value;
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
}
