using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Simulation.Nodes.Records;
using Barnabas.Simulation.Nodes.Transactions;

namespace Barnabas.Simulation.Nodes.Tiering;

/// <summary>Switches tiering and copying off and on, and deletes the topics at the end.</summary>
internal sealed class TieringSwitcher(Client client, IReadOnlyList<TopicPlan> topics)
{
    private const sbyte TopicResource = 2;

    private bool _isStopped;

    public void Start() => client.Start(async () =>
    {
        // The topic of the transactions is created without tiering.
        while (topics.FirstOrDefault(static topic => topic.Name == Routes.Topic) is { } late && !await SetAsync(late, [.. late.TieringConfigs]))
        {
            await client.PauseAsync(TimeSpan.FromSeconds(1));
        }

        while (!_isStopped)
        {
            await client.PauseAsync(TimeSpan.FromSeconds(8));
            TopicPlan topic = client.Chance(70) ? topics.First(static topic => topic.IsSwitched) : topics[client.Random.Next(topics.Count)];
            await SetAsync(topic, topic.IsSwitched && client.Chance(80)
                ? [new("remote.storage.enable", "false"), new("remote.log.delete.on.disable", "true")]
                : [new("remote.log.copy.disable", "true"), new("local.retention.ms", "-2"), new("local.retention.bytes", "-2")]);
            do
            {
                await client.PauseAsync(TimeSpan.FromSeconds(3));
            }
            while (!await SetAsync(topic, [.. topic.TieringConfigs]) && !_isStopped);
        }
    });

    public void Stop() => _isStopped = true;

    public void DeleteTopics() => client.Start(async () =>
    {
        var request = new DeleteTopicsRequest { TimeoutMs = Client.TimeoutMs, Topics = [.. topics.Select(static topic => new DeleteTopicsRequest.DeleteTopicState { Name = topic.Name })] };
        while ((await client.AskAsync(client.AnyNode(), ApiKey.DeleteTopics, request))?.Responses.TrueForAll(IsGone) != true)
        {
            await client.PauseAsync(TimeSpan.FromSeconds(1));
        }

        static bool IsGone(DeleteTopicsResponse.DeletableTopicResult result) => result.ErrorCode is ErrorCode.None or ErrorCode.UnknownTopicOrPartition;
    });

    private async Task<bool> SetAsync(TopicPlan topic, KeyValuePair<string, string>[] settings)
    {
        var configs = settings.Select(static setting => new IncrementalAlterConfigsRequest.AlterableConfig { Name = setting.Key, Value = setting.Value });
        var request = new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = TopicResource, ResourceName = topic.Name, Configs = [.. configs] }] };
        var result = (await client.AskAsync(client.AnyNode(), ApiKey.IncrementalAlterConfigs, request))?.Responses.FirstOrDefault();
        client.Log($"sets {string.Join(' ', settings)} of {topic.Name}: {result?.ErrorCode} {result?.ErrorMessage}");
        return result?.ErrorCode == ErrorCode.InvalidConfig
            ? throw new InvalidOperationException($"The settings of {topic.Name} are refused: {result.ErrorMessage}")
            : result?.ErrorCode == ErrorCode.None;
    }
}
