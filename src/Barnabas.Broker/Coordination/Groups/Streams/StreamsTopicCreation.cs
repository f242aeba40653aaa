using Barnabas.Broker.Changes;
using Barnabas.Broker.Controllers;
using Barnabas.Broker.Requests;
using Barnabas.Coordination.Groups;
using Barnabas.Metadata.Control.Topics;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using CreatableTopic = Barnabas.Protocol.Messages.CreateTopicsRequest.CreatableTopic;

namespace Barnabas.Broker.Groups.Streams;

/// <summary>
/// Creates the repartition and changelog topics of Streams groups, with the rights and the quota of the member whose heartbeat found them missing. A group
/// makes at most one attempt in a heartbeat interval, however many members it has. Thread-safe.
/// </summary>
internal sealed class StreamsTopicCreation(IActiveController controller, ChangeLog changes, TimeProvider time)
{
    /// <summary>The longest that a heartbeat waits for the controller, which continues without it.</summary>
    private const int MaxWaitMs = 2000;

    private const int MaxNamed = 3;

    /// <summary>Keeps a failure with long messages from the controller within a string of the protocol.</summary>
    private const int ReservedBytes = 2000;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, string?> _failures = new(StringComparer.Ordinal);

    /// <summary>The groups in <see cref="_failures"/>, by the timestamp of their next attempt.</summary>
    private readonly PriorityQueue<string, long> _nextAttempts = new();

    /// <summary>Returns what has gone wrong, for the member's status, or null if nothing has.</summary>
    public async Task<string?> CreateAsync(RequestContext client, string groupId, IReadOnlyList<CreatableTopic> missing, int intervalMs)
    {
        string[] denied = client.Has(Right.CreateInCluster)
            ? []
            : [.. missing.Select(static topic => topic.Name).Where(topic => !client.May(Right.CreateTopic, topic))];
        if (denied.Length > 0)
        {
            return $"Unauthorized to CREATE on topics {Summarize(denied)}.";
        }

        if (!TryBegin(groupId, intervalMs, out string? failure))
        {
            return failure;
        }

        CreateTopicsRequest request = new() { TimeoutMs = Math.Min(intervalMs, MaxWaitMs), Topics = FirstBatch(missing) };
        var answer = await ControllerAnswer<CreateTopicsResponse>
            .AskAsync(() => changes.CreateTopicsAsync(controller, client, request), request.TimeoutMs, time)
            .ConfigureAwait(false);
        string[] errors = answer.Response is not { } response
            ? ["the controller has not responded yet"]
            : [
                .. response.Topics.Where(static topic => topic.ErrorCode is not (ErrorCode.None or ErrorCode.TopicAlreadyExists))
                    .Select(static topic => $"{topic.Name} ({topic.ErrorMessage ?? topic.ErrorCode.Facts.Message})"),
            ];
        failure = errors.Length == 0 ? null : WireText.Shorten($"Creation failed: {Summarize(errors)}.", ReservedBytes);
        lock (_lock)
        {
            if (_failures.ContainsKey(groupId))
            {
                _failures[groupId] = failure;
            }
        }

        return failure;
    }

    /// <summary>The controller limits the partitions of a request, so later heartbeats create the rest.</summary>
    private static List<CreatableTopic> FirstBatch(IReadOnlyList<CreatableTopic> missing)
    {
        long partitions = 0;
        return [.. missing.TakeWhile((topic, index) => (partitions += topic.NumPartitions) <= TopicControl.MaxPartitionsPerRequest || index == 0)];
    }

    private static string Summarize(string[] all) =>
        string.Join(", ", all.Take(MaxNamed)) + (all.Length > MaxNamed ? $" and {all.Length - MaxNamed} more" : "");

    private bool TryBegin(string groupId, int intervalMs, out string? lastFailure)
    {
        long now = time.GetTimestamp();
        lock (_lock)
        {
            while (_nextAttempts.TryPeek(out _, out long due) && due <= now)
            {
                _failures.Remove(_nextAttempts.Dequeue());
            }

            if (_failures.TryGetValue(groupId, out lastFailure))
            {
                return false;
            }

            _failures[groupId] = null;
            _nextAttempts.Enqueue(groupId, now + (time.TimestampFrequency / 1000 * intervalMs));
            return true;
        }
    }
}
