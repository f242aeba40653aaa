using Barnabas.Client.Administration.Configs;
using Barnabas.Metadata.Balancing;
using Barnabas.Metadata.Control.Configs;
using Barnabas.Metadata.Rules;
using Barnabas.Operations.Plans;
using Barnabas.Operations.Settings;
using Barnabas.Protocol.Diagnostics;
using Barnabas.WebConsole.Serving;
using Barnabas.WebConsole.Sessions;
using ConfigTable = Barnabas.Broker.Configuration.ConfigTable;
using ConfigUpdateMode = Barnabas.Broker.Configuration.ConfigUpdateMode;

namespace Barnabas.WebConsole.Cluster;

/// <summary>The API calls that show and change the settings of a topic or a broker. Stateless.</summary>
internal static class ConfigApi
{
    public static Task<object> DescribeTopicAsync(ApiCall call) => DescribeAsync(call, ConfigResource.Topic(call["topic"]));

    public static Task AlterTopicAsync(ApiCall call) => AlterAsync(call, ConfigResource.Topic(call["topic"]));

    public static Task<object> DescribeBrokerAsync(ApiCall call) => DescribeAsync(call, BrokerOf(call));

    public static Task AlterBrokerAsync(ApiCall call) => AlterAsync(call, ScopeOf(call));

    public static Task<object> PreviewTopicAsync(ApiCall call, TimeProvider time) =>
        PreviewAsync(call, ConfigResource.Topic(call["topic"]), time);

    public static Task<object> PreviewBrokerAsync(ApiCall call, TimeProvider time) => PreviewAsync(call, ScopeOf(call), time);

    public static Task<Plan> PlanTopicAsync(ApiCall call, TimeProvider time) => PlanAsync(call, ConfigResource.Topic(call["topic"]), time);

    public static Task<Plan> PlanBrokerAsync(ApiCall call, TimeProvider time) => PlanAsync(call, ScopeOf(call), time);

    /// <summary>The broker "all" stands for the defaults of all brokers.</summary>
    private static ConfigResource ScopeOf(ApiCall call) => call["broker"] == "all" ? ConfigResource.AllBrokers : BrokerOf(call);

    private static ConfigResource BrokerOf(ApiCall call) =>
        call.Number("broker") is >= 0 and int id ? ConfigResource.Broker(id) : throw new Refusal("The parameter broker must be a broker's id.");

    private static async Task<object> DescribeAsync(ApiCall call, ConfigResource resource)
    {
        var options = new DescribeConfigsOptions { IncludeSynonyms = true, IncludeDocumentation = true, Timeout = BrokerCalls.RequestTimeout };
        var described = await call.Admin.DescribeConfigsAsync([resource], options, call.Aborted);
        var entries = described[resource].Value.Entries;
        var table = resource.Type == ConfigResourceType.Topic ? ConfigTable.Topic : ConfigTable.Broker;
        var listed = entries.Values.Where(static entry => !entry.Name.StartsWith(JournalEntry.Prefix, StringComparison.Ordinal)).Select(entry => new Fields
        {
            ["name"] = entry.Name,
            ["value"] = entry.IsSensitive ? null : entry.Value,
            ["source"] = entry.Source,
            ["setAs"] = entry.Synonyms.FirstOrDefault()?.Name,
            ["documentation"] = SettingText.Plain(entry.Documentation),
            ["isSensitive"] = entry.IsSensitive,

            // Brokers take a security setting only with a listener's prefix.
            ["isReadOnly"] = (entry.IsReadOnly && !IsOwnTopicKey(entry.Name)) || entry.Name.Split('.')[0] is "ssl" or "sasl",
            ["isPerBroker"] = table.TryFind(entry.Name, out var known) && known.UpdateMode == ConfigUpdateMode.PerBroker,
        });

        // Brokers list the settings of Barnabas only if they are set, so that Kafka's tools print what they would for Kafka.
        var unset =
            from key in call.Node is null ? [] : table.Definitions
            where key.Name.StartsWith("barnabas.", StringComparison.Ordinal) && !entries.ContainsKey(key.Name)
            where table == ConfigTable.Broker ? key.Name != TopicRule.Family : key.BrokerKey is not null
            select new Fields
            {
                ["name"] = key.Name,
                ["value"] = key.BrokerKey is { } inherited ? call.Node!.Monitor.Configuration.TextOf(inherited) ?? key.DefaultText : key.DefaultText,
                ["source"] = ConfigSource.Default,
                ["setAs"] = null,
                ["documentation"] = key.Documentation,
                ["isSensitive"] = key.IsSensitive,
                ["isReadOnly"] = !key.IsDynamic,
                ["isPerBroker"] = key.UpdateMode == ConfigUpdateMode.PerBroker,
            };
        return listed.Concat(unset);

        // Such a key is called read-only just to keep other tools from copying it.
        bool IsOwnTopicKey(string key) =>
            table == ConfigTable.Topic && OwnKey.Find(Metadata.Images.ConfigResourceType.Topic, key) is not null;
    }

    private static async Task AlterAsync(ApiCall call, ConfigResource resource)
    {
        SettingsChange change = await ReadAsync(call, resource);
        change.Check();
        await change.ApplyAsync(call.Admin, call.Aborted);
    }

    private static async Task<Plan> PlanAsync(ApiCall call, ConfigResource resource, TimeProvider time)
    {
        Stake stake = await new RetentionPreview(call.Admin, time, call.Aborted).OfAsync(await ReadAsync(call, resource));
        if (!stake.KeepsLess)
        {
            return Plan.Harmless;
        }

        bool isTopic = resource.Type == ConfigResourceType.Topic;
        var stakes = Stakes.OfGrowing("records", stake.Records, call.Shown);
        stakes["topics"] = Math.Max(stake.Topics, 1);
        string where = isTopic ? "" : $" in {Wording.Count(stake.Topics, "topic")}";
        string more = stakes.IncludesArrivals ? ", and all that passes the limit meanwhile" : "";
        string loss = stake.Records switch
        {
            null => $"How many records are at stake{where} is unknown, because a leader does not report its offsets or its size.",
            0 when more is "" => "No record is at stake right now.",
            long records => $"About {Wording.Count(records, "record")}{where} can be deleted at the next cleanup{more}. "
                + "Only a backup can bring them back.",
        };
        return new Plan("", stakes) { Warnings = [$"This keeps less data. {loss}"], Word = isTopic ? resource.Name : "keep less" };
    }

    private static async Task<object> PreviewAsync(ApiCall call, ConfigResource resource, TimeProvider time) =>
        await new RetentionPreview(call.Admin, time, call.Aborted).OfAsync(await ReadAsync(call, resource));

    private static async Task<SettingsChange> ReadAsync(ApiCall call, ConfigResource resource) =>
        new(resource, await call.ReadAsync<Dictionary<string, string?>>());
}
