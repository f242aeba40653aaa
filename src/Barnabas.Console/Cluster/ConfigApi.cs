using Barnabas.Client.Administration.Configs;
using Barnabas.WebConsole.Serving;
using Barnabas.WebConsole.Sessions;

namespace Barnabas.WebConsole.Cluster;

/// <summary>The API calls that show and change the settings of a topic or a broker. Stateless.</summary>
internal static class ConfigApi
{
    public static Task<object> DescribeTopicAsync(ApiCall call) => DescribeAsync(call, ConfigResource.Topic(call["topic"]));

    public static Task AlterTopicAsync(ApiCall call) => AlterAsync(call, ConfigResource.Topic(call["topic"]));

    public static Task<object> DescribeBrokerAsync(ApiCall call) => DescribeAsync(call, BrokerOf(call));

    /// <summary>The broker "all" stands for the defaults of all brokers.</summary>
    public static Task AlterBrokerAsync(ApiCall call) => AlterAsync(call, call["broker"] == "all" ? ConfigResource.AllBrokers : BrokerOf(call));

    public static ConfigResource BrokerOf(ApiCall call) =>
        call.Number("broker") is >= 0 and int id ? ConfigResource.Broker(id) : throw new Refusal("The parameter broker must be a broker's id.");

    private static async Task<object> DescribeAsync(ApiCall call, ConfigResource resource)
    {
        var options = new DescribeConfigsOptions { IncludeSynonyms = true, IncludeDocumentation = true, Timeout = BrokerCalls.RequestTimeout };
        var described = await call.Admin.DescribeConfigsAsync([resource], options, call.Aborted);
        return described[resource].Value.Entries.Values.Select(static entry => new
        {
            entry.Name,
            value = entry.IsSensitive ? null : entry.Value,
            entry.Source,
            setAs = entry.Synonyms.FirstOrDefault()?.Name,
            documentation = SettingText.Plain(entry.Documentation),
            entry.IsSensitive,
            entry.IsReadOnly,
        });
    }

    /// <summary>Changes only the keys in the body. Null removes a key.</summary>
    private static async Task AlterAsync(ApiCall call, ConfigResource resource)
    {
        var values = await call.ReadAsync<Dictionary<string, string?>>();
        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> alterations = new()
        {
            [resource] = [.. values.Select(static pair => pair.Value is null ? ConfigAlteration.Delete(pair.Key) : ConfigAlteration.Set(pair.Key, pair.Value))],
        };
        (await call.Admin.IncrementalAlterConfigsAsync(alterations, null, call.Aborted)).Values.Single().EnsureSuccess();
    }
}
