using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Metadata.Rules;
using Barnabas.Operations.Declaring;

namespace Barnabas.Tools.Declaring;

/// <summary>Predicts what existing topics look like after a plan. Thread-safe.</summary>
internal sealed class TopicOutlook(AdminClient admin, ClusterState state, ClusterPlan plan, CancellationToken cancellation)
{
    public static Dictionary<string, string> With(IReadOnlyDictionary<string, string> settings, IEnumerable<KeyValuePair<string, string?>> changes) =>
        changes.UnionBy(settings.Select(static pair => KeyValuePair.Create(pair.Key, (string?)pair.Value)), static pair => pair.Key)
            .Where(static pair => pair.Value is not null).ToDictionary(static pair => pair.Key, static pair => pair.Value!);

    /// <summary>A removed setting gets what the topic would inherit, or no value if the cluster does not say.</summary>
    public async Task<TopicShape> ShapeAfterAsync(string name)
    {
        TopicShape before = state.Topics[name];
        var changes = plan.Settings.Changes.GetValueOrDefault(name, []);
        var resource = ConfigResource.Topic(name);
        ConfigDescription? described = changes.ContainsValue(null)
            ? (await admin.DescribeConfigsAsync([resource], new DescribeConfigsOptions { IncludeSynonyms = true }, cancellation).ConfigureAwait(false))[resource].Value
            : null;
        return before with
        {
            Partitions = Array.Find(plan.GrownTopics, topic => topic.Name == name)?.Partitions ?? before.Partitions,
            Settings = With(before.Settings, changes),
            Defaults = key => before.Defaults(key) ?? described?.Find(key)?.Synonyms
                .FirstOrDefault(one => one.Source != ConfigSource.DynamicTopic && one.Name.Split('.')[^1] == key.Split('.')[^1])?.Value,
        };
    }
}
