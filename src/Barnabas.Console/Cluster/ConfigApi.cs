using System.Net;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Errors;
using Barnabas.Metadata.Balancing;
using Barnabas.Metadata.Control.Configs;
using Barnabas.Metadata.Rules;
using Barnabas.Operations.Plans;
using Barnabas.Operations.Settings;
using Barnabas.Operations.Surveys;
using Barnabas.Protocol.Errors;
using Barnabas.WebConsole.Serving;
using ConfigTable = Barnabas.Broker.Configuration.ConfigTable;
using ConfigUpdateMode = Barnabas.Broker.Configuration.ConfigUpdateMode;

namespace Barnabas.WebConsole.Cluster;

/// <summary>The API calls that show and change the settings of a topic or a broker. Stateless.</summary>
internal static class ConfigApi
{
    public static Task<object> DescribeTopicAsync(ApiCall call) => DescribeAsync(call, ConfigResource.Topic(call["topic"]));

    public static Task AlterTopicAsync(ApiCall call) => AlterAsync(call, ConfigResource.Topic(call["topic"]));

    public static async Task<object> DescribeBrokerAsync(ApiCall call)
    {
        ConfigResource broker = BrokerOf(call);
        string advice = "Only a running broker shows its settings. Start it, or choose another on the Cluster page.";
        var running = (await call.Admin.DescribeClusterAsync(null, call.Aborted)).Nodes;
        if (!running.Any(node => ConfigResource.Broker(node.Id) == broker))
        {
            throw new Refusal($"Broker {broker.Name} is not running. {advice}", HttpStatusCode.ServiceUnavailable);
        }

        try
        {
            return await DescribeAsync(call, broker);
        }
        catch (KafkaException failure) when (failure.Code is ErrorCode.RequestTimedOut or ErrorCode.NetworkException)
        {
            throw new Refusal($"Broker {broker.Name} does not respond. {advice}", HttpStatusCode.ServiceUnavailable);
        }
    }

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
        Plan plan = await (await UpdateOfAsync(call, resource, time)).PlanAsync(call.Shown);

        // The dialog is an ordinary form, so a loss has to stand out.
        string loss = string.Join(' ', [plan.Summary, .. plan.Notes]);
        return plan.Clause is null ? plan : plan with { Summary = "", Notes = [], Warnings = [loss, .. plan.Warnings] };
    }

    private static async Task<object> PreviewAsync(ApiCall call, ConfigResource resource, TimeProvider time) =>
        await (await UpdateOfAsync(call, resource, time)).EstimateAsync();

    private static async Task<SettingsUpdate> UpdateOfAsync(ApiCall call, ConfigResource resource, TimeProvider time)
    {
        var defaults = call.Node?.Monitor.Configuration.TopicDefaults.Describe(defaultMinInSync: null);
        return new SettingsUpdate(call.Admin, await ReadAsync(call, resource), time, call.Aborted)
        {
            TopicDefaults = key => defaults?.FirstOrDefault(entry => entry.Name == key)?.Value,
        };
    }

    private static async Task<SettingsChange> ReadAsync(ApiCall call, ConfigResource resource) =>
        new(resource, await call.ReadAsync<Dictionary<string, string?>>());
}
