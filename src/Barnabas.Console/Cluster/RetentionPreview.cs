using System.Collections.Concurrent;
using System.Globalization;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.WebConsole.Serving;
using Barnabas.WebConsole.Sessions;
using Barnabas.WebConsole.Surveys;

namespace Barnabas.WebConsole.Cluster;

/// <summary>
/// Says whether a change of settings keeps less data, and how many records are at stake. The calls take the body of the
/// change itself. Stateless.
/// </summary>
internal static class RetentionPreview
{
    private const string BrokerPrefix = "log.";

    public static async Task<object> OfTopicAsync(ApiCall call, TimeProvider time)
    {
        var changes = await call.ReadAsync<Dictionary<string, string?>>();
        string topic = call["topic"];
        var own = (await DescribeAsync(call, [ConfigResource.Topic(topic)])).Values.Single().Value;
        var inherited = changes.ContainsValue(null) ? await DescribeBrokerAsync(call, null) : null;
        var broker = inherited is { IsSuccess: true } ? inherited.Value : null;
        var before = Retention.Of(key => own.Find(key)?.Value);
        var after = Retention.Of(key => changes.TryGetValue(key, out string? value)
            ? value ?? DefaultOf(broker, key, ConfigSource.DynamicBroker)
            : own.Find(key)?.Value);
        return after.KeepsLessThan(before)
            ? new Stake(KeepsLess: true, Topics: 1, await CountAsync(call, [topic], before, after, time))
            : new Stake(KeepsLess: false, Topics: 0, Records: 0);
    }

    /// <summary>Counts the topics that the user may see, and that have no value of their own.</summary>
    public static async Task<object> OfBrokerAsync(ApiCall call, TimeProvider time)
    {
        var changes = await call.ReadAsync<Dictionary<string, string?>>();
        bool isForAll = call["broker"] == "all";
        var level = isForAll ? ConfigSource.DynamicDefaultBroker : ConfigSource.DynamicBroker;
        var broker = (await DescribeBrokerAsync(call, isForAll ? null : ConfigApi.BrokerOf(call))).Value;

        // If the present value is unknown, any limit may keep less.
        string Before(string key) => DefaultOf(broker, key, level) ?? (key == Retention.Policy ? "delete" : "-1");
        string? After(string key) =>
            changes.TryGetValue(BrokerPrefix + key, out string? value) ? value ?? DefaultOf(broker, key, level + 1) : Before(key);

        List<(string Topic, Retention Before, Retention After)> all = [];
        foreach (var chunk in (await call.SurveyAsync()).Topics.Chunk(BrokerCalls.ItemsPerRequest))
        {
            foreach (var (topic, settings) in await DescribeAsync(call, chunk.Select(static one => ConfigResource.Topic(one.Name))))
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
            records += await CountAsync(call, [.. alike], alike.Key.Before, alike.Key.After, time);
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

        string? value = ValueOf(BrokerPrefix + key);
        return key == Retention.Time
            ? value ?? Scaled("log.retention.minutes", TimeSpan.MillisecondsPerMinute) ?? Scaled("log.retention.hours", TimeSpan.MillisecondsPerHour)
            : value;
    }

    /// <summary>The records beyond the new limits. Null if a leader does not respond.</summary>
    private static async Task<long?> CountAsync(ApiCall call, string[] topics, Retention before, Retention after, TimeProvider time)
    {
        var brokers = call.Session.Brokers;
        PartitionFacts[] partitions = [.. (await brokers.MetadataAsync(topics)).Topics.SelectMany(static one => new TopicFacts(one).Partitions)];
        await brokers.FindBoundsAsync(partitions);
        ConcurrentDictionary<PartitionFacts, long?> tooOld = [];
        if (after.MaxAgeMs < before.MaxAgeMs)
        {
            long oldestKept = Math.Max(time.GetUtcNow().ToUnixTimeMilliseconds() - after.MaxAgeMs, 0);
            await brokers.ListOffsetsAsync(partitions, oldestKept, (one, offset) => tooOld[one] = (offset < 0 ? one.End : offset) - one.Start);
        }

        var survey = after.MaxBytes < before.MaxBytes ? await call.SurveyAsync() : null;
        ConcurrentDictionary<PartitionFacts, long?> local = [];
        if (survey is not null)
        {
            await brokers.ListOffsetsAsync(partitions, BrokerCalls.EarliestLocal, (one, offset) => local[one] = one.End - offset);
        }

        long total = 0;
        foreach (var partition in partitions)
        {
            if (partition.End - partition.Start is not { } records || tooOld.GetValueOrDefault(partition, 0) is not { } old)
            {
                return null;
            }

            long? bytes = survey?.Find(partition.Topic, partition.Index)?.Bytes;
            long tooMany = survey is null ? 0 : Excess(records, local.GetValueOrDefault(partition), bytes, after.MaxBytes);
            total += after.IsCompacted && !before.IsCompacted ? records : Math.Max(old, tooMany);
        }

        return total;
    }

    /// <summary>
    /// Assumes records of equal size. Brokers report only the local size, but the limit counts both tiers. If the size is
    /// unknown, all records are at stake.
    /// </summary>
    private static long Excess(long records, long? localRecords, long? localBytes, long maxBytes) => localBytes > 0 && localRecords > 0
        ? (long)Math.Ceiling(Math.Max(records - ((double)maxBytes * localRecords.Value / localBytes.Value), 0))
        : records;

    private static async Task<Outcome<ConfigDescription>> DescribeBrokerAsync(ApiCall call, ConfigResource? broker) =>
        (await DescribeAsync(call, [broker ?? ConfigResource.Broker(await call.Session.Brokers.NearestAsync())])).Values.Single();

    private static Task<Outcomes<ConfigResource, ConfigDescription>> DescribeAsync(ApiCall call, IEnumerable<ConfigResource> resources)
    {
        var options = new DescribeConfigsOptions { IncludeSynonyms = true, Timeout = BrokerCalls.RequestTimeout };
        return call.Admin.DescribeConfigsAsync(resources, options, call.Aborted);
    }

    private sealed record Stake(bool KeepsLess, int Topics, long? Records);
}
