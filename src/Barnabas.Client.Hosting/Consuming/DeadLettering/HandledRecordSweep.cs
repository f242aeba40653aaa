using System.Collections.Concurrent;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.Polling;
using Barnabas.Client.Hosting.Registration;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Hosting.Consuming.DeadLettering;

/// <summary>
/// Deletes from retry and redrive topics what the group has handled, so that these copies do not outlive their source.
/// It sends no request while those topics are quiet. Thread-safe.
/// </summary>
internal sealed class HandledRecordSweep(FailureTopics topics, HandlingContext context)
{
    public static readonly TimeSpan UsualInterval = TimeSpan.FromSeconds(15);

    /// <summary>Each deletion is an entry in the cluster's log of changes, so the sweep rests for this many intervals after one.</summary>
    private const int RestingIntervals = 20;

    /// <summary>How far this instance has read in each partition.</summary>
    private readonly ConcurrentDictionary<TopicPartition, Mark> _marks = [];

    /// <summary>The topics in which an ACL or a rule forbids the deletion. Their retention does the work.</summary>
    private readonly HashSet<string> _refused = [];

    /// <summary>Whether the group is a share group.</summary>
    public bool IsOfQueue { get; init; }

    /// <summary>The service has read all records below this offset. Only the group's stored progress decides what is deleted.</summary>
    public void OnReached(TopicPartition partition, long offset)
    {
        if (offset > 0 && topics.IsRead(partition.Topic))
        {
            var reached = new Mark(offset, IsSwept: false);
            _marks.AddOrUpdate(partition, reached, (_, old) => offset > old.Offset || (offset < old.Offset && old.IsSwept) ? reached : old);
        }
    }

    /// <summary>Ends without an exception when the token is cancelled.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        TimeSpan interval = context.Service.SweepInterval;
        TimeSpan wait = interval;
        while (!stopping.IsCancellationRequested)
        {
            // Taken before the wait, so that the records have time to be handled and committed.
            var due = _marks.Where(mark => !mark.Value.IsSwept && !_refused.Contains(mark.Key.Topic)).ToDictionary();
            try
            {
                await Task.Delay(wait, context.Time, stopping).ConfigureAwait(false);
                wait = interval;
                if (due.Count > 0 && await SweepAsync(due, stopping).ConfigureAwait(false))
                {
                    wait = interval * RestingIntervals;
                }
            }
            catch (Exception failure) when (failure is KafkaException || stopping.IsCancellationRequested)
            {
                ConsumerServiceLog.NotSwept(context.Logger, failure);
            }
        }
    }

    /// <summary>Returns whether it has tried to delete records.</summary>
    private async Task<bool> SweepAsync(Dictionary<TopicPartition, Mark> due, CancellationToken stopping)
    {
        AdminClient admin = SideClients.AdminLike(context.Client);
        await using (admin.ConfigureAwait(false))
        {
            var earliest = due.Keys.ToDictionary(static partition => partition, static _ => OffsetSpec.Earliest);
            var starts = await admin.ListOffsetsAsync(earliest, cancellation: stopping).ConfigureAwait(false);
            var progress = await ProgressAsync(admin, due.Keys, stopping).ConfigureAwait(false);
            Dictionary<TopicPartition, long> deletions = [];
            foreach (var (partition, mark) in due)
            {
                if (starts[partition].IsSuccess && progress.TryGetValue(partition, out long handled))
                {
                    long end = Math.Min(handled, mark.Offset);
                    if (end > starts[partition].Value.Offset)
                    {
                        deletions[partition] = end;
                    }
                    else if (end == mark.Offset)
                    {
                        _marks.TryUpdate(partition, mark with { IsSwept = true }, mark);
                    }
                }
                else if (starts[partition].Error?.Code == ErrorCode.UnknownTopicOrPartition)
                {
                    _marks.TryRemove(partition, out _);
                }
            }

            if (deletions.Count > 0)
            {
                NoteRefusals(await admin.DeleteRecordsAsync(deletions, cancellation: stopping).ConfigureAwait(false));
            }

            return deletions.Count > 0;
        }
    }

    /// <summary>After any other failure, the next sweep finds the records again.</summary>
    private void NoteRefusals(Outcomes<TopicPartition, long> outcomes)
    {
        foreach (var (partition, outcome) in outcomes)
        {
            if (outcome.Error is { Code: ErrorCode.TopicAuthorizationFailed or ErrorCode.PolicyViolation } refusal
                && _refused.Add(partition.Topic))
            {
                ConsumerServiceLog.SweepRefused(context.Logger, partition.Topic, refusal.Message);
            }
        }
    }

    /// <summary>
    /// The offset below which the group has handled all records. A queue's start offset trails its last jobs, so
    /// only the lag tells that those are settled too.
    /// </summary>
    private async Task<Dictionary<TopicPartition, long>> ProgressAsync(
        AdminClient admin, IReadOnlyCollection<TopicPartition> partitions, CancellationToken stopping)
    {
        if (IsOfQueue)
        {
            var starts = await admin.ListShareGroupOffsetsAsync(context.Group, partitions, cancellation: stopping).ConfigureAwait(false);
            return starts.Where(static start => start.Value is { IsSuccess: true, Value: not null })
                .ToDictionary(static start => start.Key, static start => start.Value.Value!.Lag == 0 ? long.MaxValue : start.Value.Value.StartOffset);
        }

        var commits = await admin.ListConsumerGroupOffsetsAsync(context.Group, partitions, cancellation: stopping).ConfigureAwait(false);
        return commits.Where(static commit => commit.Value is { IsSuccess: true, Value: not null })
            .ToDictionary(static commit => commit.Key, static commit => commit.Value.Value!.Offset);
    }

    private sealed record Mark(long Offset, bool IsSwept);
}
