using System.Collections.Immutable;
using System.Net;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;
using Barnabas.WebConsole.Serving;
using Barnabas.WebConsole.Surveys;

namespace Barnabas.WebConsole.Topics;

/// <summary>The API calls of the topic pages. Stateless.</summary>
internal static class TopicApi
{
    public static async Task<object> ListAsync(ApiCall call)
    {
        var survey = await call.SurveyAsync();
        return new Listing { Gaps = survey.Gaps, Topics = survey.Topics };
    }

    public static async Task<object> DescribeAsync(ApiCall call)
    {
        var survey = await call.SurveyAsync();
        var topic = survey.Find(call["topic"]) ?? throw new Refusal($"There is no topic {call["topic"]} that you may see.", HttpStatusCode.NotFound);
        return new
        {
            survey.Gaps,
            summary = topic,
            topic.Partitions,
            groups =
                from reader in survey.Groups.All
                from read in reader.Lags ?? []
                where read.Topic == topic.Name
                select reader with { Lag = read.Lag },
        };
    }

    public static async Task CreateAsync(ApiCall call)
    {
        var wanted = await call.ReadAsync<Creation>();
        var topic = new NewTopic(call["topic"], wanted.Partitions, wanted.Replicas) { Configs = (wanted.Config ?? []).ToImmutableDictionary() };
        (await call.Admin.CreateTopicsAsync([topic], null, call.Aborted))[topic.Name].EnsureSuccess();
    }

    public static async Task DeleteAsync(ApiCall call) => (await call.Admin.DeleteTopicsAsync([call["topic"]], null, call.Aborted)).EnsureSuccess();

    public static async Task GrowAsync(ApiCall call)
    {
        Dictionary<string, NewPartitions> growth = new() { [call["topic"]] = new(await call.ReadAsync<int>()) };
        (await call.Admin.CreatePartitionsAsync(growth, null, call.Aborted)).EnsureSuccess();
    }

    public static async Task<object> DescribeConfigAsync(ApiCall call)
    {
        var topic = ConfigResource.Topic(call["topic"]);
        var described = await call.Admin.DescribeConfigsAsync([topic], new() { IncludeSynonyms = true, IncludeDocumentation = true }, call.Aborted);
        return described[topic].Value.Entries.Values.Select(static entry => new { entry.Name, entry.Value, entry.Source, setAs = entry.Synonyms.FirstOrDefault()?.Name, entry.Documentation });
    }

    /// <summary>Changes only the keys in the body. Null removes a key from the topic.</summary>
    public static async Task AlterConfigAsync(ApiCall call)
    {
        var values = await call.ReadAsync<Dictionary<string, string?>>();
        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> alterations = new()
        {
            [ConfigResource.Topic(call["topic"])] = [.. values.Select(static pair => pair.Value is null ? ConfigAlteration.Delete(pair.Key) : ConfigAlteration.Set(pair.Key, pair.Value))],
        };
        (await call.Admin.IncrementalAlterConfigsAsync(alterations, null, call.Aborted)).Values.Single().EnsureSuccess();
    }

    internal sealed class Listing
    {
        public string[] Gaps { get; set; } = [];

        public IEnumerable<TopicFacts> Topics { get; set; } = [];
    }

    private sealed record Creation(int? Partitions = null, short? Replicas = null, Dictionary<string, string>? Config = null);
}
