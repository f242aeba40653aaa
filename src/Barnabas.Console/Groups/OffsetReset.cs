using System.Globalization;
using System.Net;
using Barnabas.Client;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Errors;
using Barnabas.Operations.Offsets;
using Barnabas.Operations.Plans;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Groups;

/// <summary>Resets a group's offsets in two steps: the preview works out the offsets, and exactly those are committed. Stateless.</summary>
internal static class OffsetReset
{
    public static async Task<object> PreviewAsync(ApiCall call, bool isQueue) =>
        Array.ConvertAll(await StepsAsync(call, await call.ReadAsync<ResetRequest>(), isQueue), Step.Of);

    /// <summary>A first plan takes a request. The check of a confirmed plan takes the steps that are to be committed.</summary>
    public static async Task<Plan> PlanAsync(ApiCall call, bool isQueue)
    {
        SeekStep[] steps = call.Shown is null
            ? await StepsAsync(call, await call.ReadAsync<ResetRequest>(), isQueue)
            : await SeekOf(call).ReviewAsync(call["group"], isQueue, await OffsetsAsync(call));
        string bound = steps.Any(static step => step.IsEstimate) ? "up to " : "";
        long repeated = steps.Sum(static step => step.Repeated), deleted = steps.Sum(static step => step.DeletedUnread);
        long skipped = steps.Where(static step => step.From is not null).Sum(static step => step.Skipped);
        int uncounted = steps.Count(static step => step.From is null);
        string summary = $"The group will read {bound}{Wording.Count(repeated, "record")} again "
            + $"and skip {(skipped == 0 ? "none" : bound + skipped.ToString("N0", CultureInfo.InvariantCulture))}."
            + (uncounted == 0 ? "" : $" That does not count {Wording.Count(uncounted, "partition")} where it has no offset yet.")
            + (deleted == 0 ? "" : $" It has lost {Wording.Count(deleted, "record")} to deletion.");
        bool loses = skipped + uncounted + deleted > 0;
        return new Plan(loses ? "" : summary, SeekStep.StakesOf(steps)) { Warnings = loses ? [summary] : [], Details = Array.ConvertAll(steps, Step.Of) };
    }

    private static async Task<SeekStep[]> StepsAsync(ApiCall call, ResetRequest request, bool isQueue)
    {
        var committed = await (isQueue ? QueueApi.StartOffsetsAsync(call) : GroupApi.CommittedAsync(call));
        string[] topics = request switch
        {
            { Topic: { } one, Topics: null } => [one],
            { Topic: null, Topics: [_, ..] several } when several.All(static topic => topic is not null) => several,
            _ => throw new Refusal("Name either one topic, or a list of topics."),
        };
        List<SeekStep> steps = [];
        foreach (string topic in topics.Distinct())
        {
            steps.AddRange(await StepsAsync(call, request, topic, committed));
        }

        return isQueue ? await SeekOf(call).OfQueueAsync(call["group"], [.. steps]) : [.. steps];
    }

    private static async Task<SeekStep[]> StepsAsync(ApiCall call, ResetRequest request, string topic, Dictionary<TopicPartition, long?> committed)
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
        return await SeekOf(call).PlanAsync([.. partitions.Select(static partition => partition.Id)], _ => target, committed);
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

    internal sealed record Step(
        string Topic, int Partition, long To, long? From = null, long? Change = null, long DeletedUnread = 0, long Repeated = 0, long Skipped = 0)
    {
        public static Step Of(SeekStep step) =>
            new(step.Partition.Topic, step.Partition.Partition, step.To, step.From, step.Change, step.DeletedUnread, step.Repeated, step.Skipped);
    }
}
