using System.Net;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Consuming;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;
using Barnabas.WebConsole.Serving;
using Barnabas.WebConsole.Surveys;

namespace Barnabas.WebConsole.Groups;

/// <summary>Resets a group's offsets in two steps: the preview works out the offsets, and exactly those are committed. Stateless.</summary>
internal static class OffsetReset
{
    private enum Target
    {
        Earliest,
        Latest,
        Time,
        Offset,
        Shift,
    }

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
        await call.Session.Brokers.FindBoundsAsync(partitions);
        var atTime = new long?[all.Length];
        if (request.To == Target.Time)
        {
            await call.Session.Brokers.ListOffsetsAsync(partitions, Math.Max(request.Value, 0), (partition, offset) => atTime[partition.Index] = offset < 0 ? partition.End : offset);
        }

        return Array.ConvertAll(partitions, partition => Plan(request, partition, committed.GetValueOrDefault(partition.Id), atTime[partition.Index]));
    }

    public static async Task ApplyAsync(ApiCall call)
    {
        var offsets = (await OffsetsAsync(call)).ToDictionary(static pair => pair.Key, static pair => new OffsetAndMetadata(pair.Value));
        Check(await call.Admin.AlterConsumerGroupOffsetsAsync(call["group"], offsets, null, call.Aborted));
    }

    public static async Task ApplyToQueueAsync(ApiCall call) =>
        Check(await call.Admin.AlterShareGroupOffsetsAsync(call["group"], await OffsetsAsync(call), null, call.Aborted));

    private static async Task<Dictionary<TopicPartition, long>> OffsetsAsync(ApiCall call)
    {
        var steps = await call.ReadAsync<Step[]>();
        if (steps.Any(static step => step is not { To: >= 0 }))
        {
            throw new Refusal("Each partition needs an offset of 0 or more.");
        }

        return steps.ToDictionary(static step => new TopicPartition(step.Topic, step.Partition), static step => step.To);
    }

    private static void Check(Outcomes<TopicPartition, Done> outcomes)
    {
        if (outcomes.Failures.Any(static failure => failure.Value.Code is ErrorCode.UnknownMemberId or ErrorCode.NonEmptyGroup))
        {
            throw new Refusal("The group has members. Stop its consumers, then reset the offsets.", HttpStatusCode.Conflict);
        }

        outcomes.EnsureSuccess();
    }

    private static Step Plan(ResetRequest request, PartitionFacts partition, long? committed, long? atTime)
    {
        long? wanted = request.To switch
        {
            Target.Earliest => partition.Start,
            Target.Latest => partition.End,
            Target.Time => atTime,
            Target.Offset => request.Value,
            _ => long.CreateSaturating((Int128)request.Value + (committed ?? throw new Refusal($"The group has no offset to shift in partition {partition.Index} of {partition.Topic}."))),
        };
        if (wanted is null || partition is not { Start: { } start, End: { } end })
        {
            throw new Refusal($"The leader of partition {partition.Index} of {partition.Topic} cannot be reached.", HttpStatusCode.ServiceUnavailable);
        }

        long Within(long offset) => Math.Max(start, Math.Min(offset, end));
        long to = Within(wanted.Value);
        long? change = committed is { } from ? to - Within(from) : null;
        return new(partition.Topic, partition.Index, to, committed, change, new GroupPosition(partition.Log, committed).DeletedUnread);
    }

    private sealed record ResetRequest(Target To, string? Topic = null, string[]? Topics = null, long Value = 0, int? Partition = null);

    /// <summary>A positive change skips records, and a negative one reads them again. Records that retention has deleted do not count.</summary>
    private sealed record Step(string Topic, int Partition, long To, long? From = null, long? Change = null, long DeletedUnread = 0);
}
