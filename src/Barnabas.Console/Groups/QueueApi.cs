using System.Net;
using Barnabas.Client;
using Barnabas.Client.Administration.Groups;
using Barnabas.Operations.Surveys;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Groups;

/// <summary>The API calls about share groups. Offsets and lag come from Kafka's APIs, records in flight only from Barnabas brokers. Stateless.</summary>
internal static class QueueApi
{
    /// <summary>The totals of the share groups that have records in flight or dead letters.</summary>
    public static async Task<object> ListAsync(ApiCall call)
    {
        var (report, notes) = await AskLeadersAsync(call, "");
        Survey survey = await call.SurveyAsync();
        var ofServices = await Task.WhenAll(
            from queue in survey.Groups.All
            where queue.IsQueue
            select DeadLetterCounts.OfServiceAsync(call, survey, queue.Name, (queue.Lags ?? []).Select(static lag => lag.Topic)));
        return new Fields
        {
            ["notes"] = notes,
            ["serviceDeadLetters"] = ofServices.SelectMany(static topics => topics),
            ["queues"] =
                from queue in report?.Queues ?? []
                group queue by queue.Group into partitions
                select new Fields
                {
                    ["name"] = partitions.Key,
                    ["inFlight"] = partitions.Sum(static queue => queue.Acquired),
                    ["deadLetters"] = partitions.Sum(static queue => queue.DeadLetters + queue.Archiving),
                    ["isHeldUp"] = partitions.Any(static queue => queue.IsFull),
                    ["isFailing"] = partitions.Any(static queue => queue.Failing > 0),
                    ["hasProblem"] = partitions.Any(static queue => queue.DeadLetterProblem is not null),
                },
        };
    }

    public static async Task<object> DescribeAsync(ApiCall call, ConsumerGroupDescription share, TimeProvider time)
    {
        var asking = AskLeadersAsync(call, share.GroupId);
        var naming = call.Session.Brokers.Refusals.CallAsync(
            $"group {share.GroupId}",
            () => DeadLetterSetting.FindAsync(call.Admin, share.GroupId, BrokerCalls.RequestTimeout, call.Aborted),
            static setting => setting.Topic is null);
        var listing = call.Admin.ListShareGroupOffsetsAsync(share.GroupId, null, null, call.Aborted);
        await Task.WhenAll(asking, naming, listing);
        var ((report, notes), deadLetters, offsets) = (await asking, await naming, await listing);

        // While the leadership moves, two brokers may report a partition.
        var statuses = (report?.Queues ?? []).ToLookup(static queue => (queue.Topic, queue.Partition, queue.Leader));
        var partitions = await GroupApi.PartitionsAsync(call, [.. offsets.Keys, .. share.Members.SelectMany(static member => member.Assignment)]);
        await call.Session.Brokers.FindBoundsAsync(partitions);
        Survey survey = await call.SurveyAsync();
        TopicFacts? letters = survey.Find(deadLetters.Topic ?? "");
        return new Fields
        {
            ["time"] = time.GetUtcNow().ToUnixTimeMilliseconds(),
            ["notes"] = notes.Concat(offsets.Failures.Select(static failure => $"The lag of {failure.Key} is unknown. {failure.Value.Message}")),
            ["state"] = share.State,
            ["type"] = share.Type,
            ["assignor"] = share.Assignor,
            ["coordinator"] = share.Coordinator.Id,
            ["may"] = GroupApi.ActionsOn(share),
            ["members"] = GroupApi.MembersOf(share),
            ["deadLetterTopic"] = deadLetters.Topic,
            ["deadLetterRecords"] = letters?.Total(static partition => partition.End - partition.Start),
            ["deadLettersWaiting"] = letters is null ? null : await DeadLetterCounts.WaitingAsync(call, survey, letters),
            ["serviceDeadLetters"] = await DeadLetterCounts.OfServiceAsync(call, survey, share.GroupId, partitions.Select(static one => one.Topic)),
            ["deadLetterWarning"] = deadLetters.Warning,
            ["partitions"] =
                from partition in partitions
                let outcome = offsets.GetValueOrDefault(new TopicPartition(partition.Topic, partition.Index))
                let stored = outcome is { IsSuccess: true } ? outcome.Value : null
                let live = statuses[(partition.Topic, partition.Index, partition.Leader)].FirstOrDefault()
                let isReported = report is not null && partition.Leader >= 0 && !report.UnknownNodes.Contains(partition.Leader)
                let status = live ?? (isReported ? new QueueStatus(share.GroupId, partition.Topic, partition.Index) : null)
                let start = live?.StartOffset ?? stored?.StartOffset
                let deleted = new GroupPosition(partition.Log, start).DeletedUnread
                select new Fields
                {
                    ["topic"] = partition.Topic,
                    ["partition"] = partition.Index,
                    ["hasStarted"] = stored is not null || outcome is { IsSuccess: false },
                    ["start"] = start + deleted,
                    ["deletedUnread"] = deleted,
                    ["end"] = partition.End,
                    ["lag"] = stored?.Lag,
                    ["inFlight"] = status?.Acquired,
                    ["released"] = status?.Released,

                    // A leader forgets its count when the last consumer disconnects.
                    ["deadLetters"] = live is null && share.Members.IsEmpty ? null : status?.DeadLetters + status?.Archiving,
                    ["isHeldUp"] = status is { IsFull: true },
                    ["oldest"] = live is null ? null : QueueEvents.Head(live, share),
                    ["failing"] = live is null ? null : QueueEvents.Failing(live),
                    ["problem"] = live is null ? null : QueueEvents.Problem(live),
                },
        };
    }

    public static async Task<Dictionary<TopicPartition, long?>> StartOffsetsAsync(ApiCall call) =>
        (await call.Admin.ListShareGroupOffsetsAsync(call["group"], null, null, call.Aborted)).EnsureSuccess()
            .ToDictionary(static pair => pair.Key, static pair => pair.Value?.StartOffset);

    /// <summary>Deletes the group's state for one topic.</summary>
    public static async Task DeleteOffsetsAsync(ApiCall call)
    {
        var outcomes = await call.Admin.DeleteShareGroupOffsetsAsync(call["group"], [call["topic"]], null, call.Aborted);
        if (outcomes.Failures.Any(static failure => failure.Value.Code == ErrorCode.NonEmptyGroup))
        {
            throw new Refusal("The group has members. Stop its consumers, then delete the offsets.", HttpStatusCode.Conflict);
        }

        outcomes.EnsureSuccess();
    }

    /// <summary>Returns what the leaders report, or null, and a note for each part that is missing.</summary>
    private static async Task<(HistoryReport? Report, string[] Notes)> AskLeadersAsync(ApiCall call, string group)
    {
        const string Unknown = "Records in flight and dead letters are unknown";
        HistoryReport? report = null;
        string? error = await BrokerCalls.TryAsync(async () => report = await call.Session.Brokers.HistoryAsync(new(HistoryKind.Queues, group)));
        return report switch
        {
            _ when error is not null => (null, [$"{Unknown}. {error}"]),
            null or { Error: ErrorCode.InvalidRequest } => (null, [$"{Unknown}: Apache Kafka and earlier releases of Barnabas do not report them."]),
            { Error: not ErrorCode.None } => (null, [$"{Unknown}: the broker refused with {ErrorTable.Get(report.Error).Name}."]),
            _ => (report, [.. report.UnknownNodes.Select(static node => $"{Unknown} on broker {node}: it did not respond, or does not report them.")]),
        };
    }
}
