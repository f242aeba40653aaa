using System.Net;
using Barnabas.Client;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Errors;
using Barnabas.Operations.Offsets;
using Barnabas.Protocol.Errors;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Groups;

/// <summary>Resets a group's offsets in two steps: the preview works out the offsets, and exactly those are committed. Stateless.</summary>
internal static class OffsetReset
{
    public static async Task<object> PreviewAsync(ApiCall call, Func<ApiCall, Task<Dictionary<TopicPartition, long?>>> currentOffsets)
    {
        var request = await call.ReadAsync<ResetRequest>();
        var committed = await currentOffsets(call);
        string[] topics = request switch
        {
            { Topic: { } one, Topics: null } => [one],
            { Topic: null, Topics: [_, ..] several } when several.All(static topic => topic is not null) => several,
            _ => throw new Refusal("Name either one topic, or a list of topics."),
        };
        List<Step> steps = [];
        foreach (string topic in topics.Distinct())
        {
            steps.AddRange(await PlanAsync(call, request, topic, committed));
        }

        return steps;
    }

    private static async Task<Step[]> PlanAsync(ApiCall call, ResetRequest request, string topic, Dictionary<TopicPartition, long?> committed)
    {
        var all = await call.Session.Brokers.PartitionsAsync(topic);
        var partitions = request.Partition is { } only
            ? [all.ElementAtOrDefault(only) ?? throw new Refusal($"Topic {topic} has no partition {only}.")]
            : all;
        if (Array.Find(partitions, static partition => partition.Leader < 0) is { } offline)
        {
            throw new Refusal($"The leader of partition {offline.Index} of {topic} cannot be reached.", HttpStatusCode.ServiceUnavailable);
        }

        var target = new SeekTarget(request.To, request.Value);
        var steps = await SeekOf(call).PlanAsync([.. partitions.Select(static partition => partition.Id)], _ => target, committed);
        return Array.ConvertAll(steps, step => new Step(topic, step.Partition.Partition, step.To, step.From, step.Change, step.DeletedUnread));
    }

    public static Task ApplyAsync(ApiCall call) => CommitAsync(call, isQueue: false);

    public static Task ApplyToQueueAsync(ApiCall call) => CommitAsync(call, isQueue: true);

    private static async Task<Dictionary<TopicPartition, long>> OffsetsAsync(ApiCall call)
    {
        var steps = await call.ReadAsync<Step[]>();
        if (steps.Any(static step => step is not { To: >= 0 }))
        {
            throw new Refusal("Each partition needs an offset of 0 or more.");
        }

        return steps.ToDictionary(static step => new TopicPartition(step.Topic, step.Partition), static step => step.To);
    }

    private static GroupSeek SeekOf(ApiCall call) => new(call.Admin, new ListOffsetsOptions(), call.Aborted);

    private static async Task CommitAsync(ApiCall call, bool isQueue)
    {
        try
        {
            await SeekOf(call).ApplyAsync(call["group"], isQueue, await OffsetsAsync(call));
        }
        catch (KafkaException e) when (e.Code == ErrorCode.NonEmptyGroup)
        {
            throw new Refusal(e.Message, HttpStatusCode.Conflict);
        }
    }

    internal sealed record ResetRequest(SeekTarget.Kind To, string? Topic = null, string[]? Topics = null, long Value = 0, int? Partition = null);

    internal sealed record Step(string Topic, int Partition, long To, long? From = null, long? Change = null, long DeletedUnread = 0);
}
