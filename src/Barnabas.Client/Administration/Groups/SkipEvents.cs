using Barnabas.Client.Consuming.Offsets;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;

namespace Barnabas.Client.Administration.Groups;

/// <summary>Puts the skips that hosted consumers have committed into words, for <c>barnabas why</c> and the console. Stateless.</summary>
internal static class SkipEvents
{
    /// <summary>The coordinators may be the part that has failed, and the other events must not wait for them.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>Adds the skips of a group, or of all groups of a topic, to a report, in the order of time.</summary>
    public static async Task<HistoryReport> AddAsync(
        IAdminClient admin, HistoryQuery query, HistoryReport report, long nowMs, CancellationToken cancellation)
    {
        // Asking for a coordinator would create the offsets topic, so only groups that exist are asked for.
        List<HistoryEvent> events = [.. report.Events];
        try
        {
            var groups = query.Kind is HistoryKind.Group or HistoryKind.Topic
                ? await admin.ListGroupsAsync(new ListGroupsOptions { Timeout = Timeout }, cancellation).ConfigureAwait(false)
                : [];
            var wanted = groups
                .Where(group => group.Type != GroupType.Share && (query.Kind == HistoryKind.Topic || group.GroupId == query.Name))
                .Select(static group => group.GroupId)
                .Distinct()
                .ToDictionary(static group => group, static IReadOnlyCollection<TopicPartition>? (_) => null);
            var options = new ListGroupOffsetsOptions { Timeout = Timeout };
            foreach (var (group, offsets) in await admin.ListConsumerGroupOffsetsAsync(wanted, options, cancellation).ConfigureAwait(false))
            {
                if (offsets.IsSuccess)
                {
                    events.AddRange(offsets.Value
                        .Where(offset => offset.Value.IsSuccess && Concerns(query, offset.Key))
                        .SelectMany(offset => EventsOf(group, offset.Key, offset.Value.Value?.Metadata ?? "")));
                }
                else if (offsets.Error.Code != ErrorCode.GroupAuthorizationFailed)
                {
                    events.Add(Unknown($"group {group}", offsets.Error, nowMs));
                }
            }
        }
        catch (KafkaException failure)
        {
            events.Add(Unknown("services", failure, nowMs));
        }

        return events.Count == report.Events.Count ? report : report with { Events = [.. events.OrderBy(static entry => entry.TimeMs)] };
    }

    private static bool Concerns(HistoryQuery query, TopicPartition partition) => query.Kind == HistoryKind.Group
        || (partition.Topic == query.Name && (query.Partition < 0 || query.Partition == partition.Partition));

    private static HistoryEvent Unknown(string subject, KafkaException failure, long nowMs) =>
        new(nowMs, HistoryEvent.Client, HistoryText.Printable($"the skips of {subject} are unknown: {failure.Message}"));

    private static IEnumerable<HistoryEvent> EventsOf(string group, TopicPartition partition, string metadata) =>
        from skip in CommitNote.Parse(metadata).Skips
        let records = skip.Value.Count == 1 ? "1 record" : $"{skip.Value.Count} records"
        let text = HistoryText.Printable($"group {group} has skipped {records} so far: {CauseOf(skip.Key)}")
        select new HistoryEvent(skip.Value.TimeMs, HistoryEvent.Client, text) { Topic = partition.Topic, Partition = partition.Partition };

    private static string CauseOf(string reason) => reason switch
    {
        "handler" => "its handler failed, and asked for that",
        "deserialization" => "deserialization failed",
        "expired" => "deleted before the service got there",
        "offset_reset" => "there was no valid offset, and auto.offset.reset is not earliest",
        _ => reason,
    };
}
