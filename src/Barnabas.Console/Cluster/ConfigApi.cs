using Barnabas.Client.Administration.Configs;
using Barnabas.Operations.Settings;
using Barnabas.WebConsole.Serving;
using Barnabas.WebConsole.Sessions;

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

    /// <summary>The broker "all" stands for the defaults of all brokers.</summary>
    private static ConfigResource ScopeOf(ApiCall call) => call["broker"] == "all" ? ConfigResource.AllBrokers : BrokerOf(call);

    private static ConfigResource BrokerOf(ApiCall call) =>
        call.Number("broker") is >= 0 and int id ? ConfigResource.Broker(id) : throw new Refusal("The parameter broker must be a broker's id.");

    private static async Task<object> DescribeAsync(ApiCall call, ConfigResource resource)
    {
        var options = new DescribeConfigsOptions { IncludeSynonyms = true, IncludeDocumentation = true, Timeout = BrokerCalls.RequestTimeout };
        var described = await call.Admin.DescribeConfigsAsync([resource], options, call.Aborted);
        return described[resource].Value.Entries.Values.Select(static entry => new Fields
        {
            ["name"] = entry.Name,
            ["value"] = entry.IsSensitive ? null : entry.Value,
            ["source"] = entry.Source,
            ["setAs"] = entry.Synonyms.FirstOrDefault()?.Name,
            ["documentation"] = SettingText.Plain(entry.Documentation),
            ["isSensitive"] = entry.IsSensitive,
            ["isReadOnly"] = entry.IsReadOnly,
        });
    }

    private static async Task AlterAsync(ApiCall call, ConfigResource resource) =>
        await (await ReadAsync(call, resource)).ApplyAsync(call.Admin, call.Aborted);

    private static async Task<object> PreviewAsync(ApiCall call, ConfigResource resource, TimeProvider time) =>
        await new RetentionPreview(call.Admin, time, call.Aborted).OfAsync(await ReadAsync(call, resource));

    private static async Task<SettingsChange> ReadAsync(ApiCall call, ConfigResource resource) =>
        new(resource, await call.ReadAsync<Dictionary<string, string?>>());
}
