using Barnabas.Broker.Configuration;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Topics;
using Barnabas.Memory;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Threading;

namespace Barnabas.Broker.Sharing.DeadLetters;

/// <summary>
/// Writes ranges of dead letters batch by batch. Only a few ranges are worked on at a time, and one thread reads and decompresses for all of them, which bounds
/// the memory. The other ranges wait for their turn. Thread-safe.
/// </summary>
internal sealed class DeadLetterWriter(
    PartitionTable partitions,
    DeadLetterTopics topics,
    Func<MetadataImage> image,
    CurrentConfiguration configuration,
    DeadLetterMetrics metrics,
    MemoryBudget budget,
    Threads threads,
    TimeProvider time) : IDeadLetterWriter, IDisposable
{
    private const int MaxActive = 16;
    private const int MaxBatchBytes = 1024 * 1024;

    /// <summary>After this time, which includes the wait for its turn, an attempt starts no further batch.</summary>
    private static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(30);

    private readonly Action<Action> _reader = threads.Pool("dead letters", static () => 1);
    private readonly DeadLetterTurns _turns = new(MaxActive, threads);
    private volatile bool _isStopped;

    public async Task<DeadLetterOutcome> WriteAsync(DeadLetterRange range)
    {
        Attempt attempt = new(range, time.GetTimestamp());
        string? failure;
        Exception? reason = null;
        await _turns.EnterAsync(range.Source.GroupId).ConfigureAwait(false);
        try
        {
            failure = await RunAsync(attempt).ConfigureAwait(false);
        }
        catch (Exception unexpected)
        {
            (failure, reason) = ($"Dead letters could not be written: {unexpected.Message}", unexpected);
        }
        finally
        {
            _turns.Leave();
        }

        if (failure is not null && !_isStopped)
        {
            metrics.OnFailed(range.Source.GroupId, failure, reason);
        }

        long end = range.LastOffset + 1;
        return failure is null
            ? new DeadLetterOutcome(end, null) { Dropped = end - attempt.Left.FirstOffset }
            : new DeadLetterOutcome(attempt.Left.FirstOffset, failure);
    }

    public void Dispose() => _isStopped = true;

    private static string Describe(ApiError error) => error.Message is { Length: > 0 } message ? message : error.Code.Facts.Message;

    /// <summary>Returns the cause of failure, or null. The settings are read for each batch, because they can change at any time.</summary>
    private async Task<string?> RunAsync(Attempt attempt)
    {
        string? failure = null;
        bool hasCreated = false;
        while (failure is null && attempt.Left.FirstOffset <= attempt.Left.LastOffset)
        {
            var current = image();
            if (DeadLetterSettings.TopicOf(attempt.Left.Source.GroupId, current) is not { } name)
            {
                return null;
            }

            if (_isStopped || time.GetElapsedTime(attempt.Started) > AttemptTimeout)
            {
                return _isStopped ? "The broker is stopping." : "Dead letters arrive faster than their topics accept them. Check the leaders of those topics.";
            }

            if (DeadLetterSettings.Refusal(name, current, configuration.Value) is { } refusal)
            {
                return refusal;
            }

            if (current.Topics.Find(name) is { } topic)
            {
                failure = await WriteBatchAsync(attempt, topic, current).ConfigureAwait(false);
            }
            else if (hasCreated)
            {
                return $"Dead-letter topic {name} is being created.";
            }
            else
            {
                TopicImage? source = current.Topics.Find(attempt.Left.Source.TopicId);
                var retention = new FailureTopicSettings(current, configuration.Value).ForDeadLetters(name, source);
                var error = await topics.CreateAsync(name, retention).ConfigureAwait(false);
                (hasCreated, failure) = (true, error.Code == ErrorCode.None ? null : $"Dead-letter topic {name} cannot be created: {Describe(error)}");
            }
        }

        return failure;
    }

    private async Task<string?> WriteBatchAsync(Attempt attempt, TopicImage topic, MetadataImage current)
    {
        var source = attempt.Left.Source;
        if (partitions.Find(source.TopicId, source.Partition, out var partition) != ErrorCode.None)
        {
            return "This broker no longer leads the source partition.";
        }

        int accepted = DeadLetterSettings.MaxBatchBytes(topic.Name, current, configuration.Value);
        DeadLetterLimits limits = new(Math.Min(accepted, attempt.Limits.BatchBytes), Math.Min(accepted, attempt.Limits.CopyBytes));
        using DeadLetterBatch letters = new(attempt.Left, partition!.Id.Topic, time.GetUtcNow().ToUnixTimeMilliseconds(), limits);
        var read = await FillAsync(letters, DeadLetterSettings.CopiesRecords(source.GroupId, current) ? partition : null).ConfigureAwait(false);
        if (read.AwaitsStore ? letters.Count == 0 : read.Error != ErrorCode.None)
        {
            string reason = read.AwaitsStore ? "It is in the object store, which is slow, throttled or failing." : read.Error.Facts.Message;
            return $"The record at offset {letters.NextOffset} of {partition.Id} cannot be read for its dead letter: {reason}";
        }

        int index = source.Partition % topic.Partitions.Length;
        var batch = letters.Build();

        // The batch is kept until the leader responds, and is copied once into the request.
        using var memory = budget.Open(MemoryOwners.Node, MemoryUse.DeadLetters);
        memory.Grow(Math.Min((long)letters.UncompressedSize + batch.Length, budget.MaxShare(MemoryUse.DeadLetters) / 2));
        var error = await topics.ProduceAsync(topic, index, batch).ConfigureAwait(false);
        metrics.OnProduced(source.GroupId, letters.Count, isWritten: error.Code == ErrorCode.None);
        if (error.Code == ErrorCode.None)
        {
            attempt.Left = attempt.Left with { FirstOffset = letters.NextOffset };
            return null;
        }

        // The leader's own message.max.bytes may be lower than this broker's.
        if (error.Code is ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge && (letters.Count > 1 || letters.HasCopy))
        {
            attempt.Limits = letters.Count > 1 ? limits with { BatchBytes = batch.Length / 2 } : limits with { CopyBytes = batch.Length - 1 };
            return null;
        }

        if (error.Code == ErrorCode.InvalidRecord && letters.LacksKey && DeadLetterSettings.IsCompacted(topic.Name, current, configuration.Value))
        {
            return $"Dead-letter topic {topic.Name} is compacted, so it refuses dead letters without a key. "
                + "Set its cleanup.policy=delete.";
        }

        return $"Dead letters cannot be written to {topic.Name}-{index}: {Describe(error)}";
    }

    /// <summary>Waits for the object store as long as a fetch would. A longer wait would keep other groups from their turns.</summary>
    private async Task<PartitionRead> FillAsync(DeadLetterBatch letters, Partition? source)
    {
        if (source?.RemoteReads is not { } remote)
        {
            return await CopyAsync(letters, source).ConfigureAwait(false);
        }

        long began = time.GetTimestamp();
        while (true)
        {
            Completion changed = new(threads);
            Action wake = changed.Complete;
            source.RemoteReadEnded += wake;
            try
            {
                var read = await CopyAsync(letters, source).ConfigureAwait(false);
                var left = TimeSpan.FromMilliseconds(remote.MaxWaitMs) - time.GetElapsedTime(began);
                if (read is not { AwaitsStore: true, Error: ErrorCode.None } || letters.Count > 0 || left <= TimeSpan.Zero)
                {
                    return read;
                }

                using var timer = time.CreateTimer(_ => wake(), null, left, Timeout.InfiniteTimeSpan);
                await changed.Task.ConfigureAwait(false);
            }
            finally
            {
                source.RemoteReadEnded -= wake;
            }
        }
    }

    /// <summary>Without a partition to copy from, the dead letters have only headers.</summary>
    private Task<PartitionRead> CopyAsync(DeadLetterBatch letters, Partition? source)
    {
        Completion<PartitionRead> filled = new(threads);
        _reader(() =>
        {
            try
            {
                if (source is null)
                {
                    letters.AddHeadersBelow(long.MaxValue, omission: null);
                }

                filled.Complete(source is null ? default : SourceRecords.Copy(source, letters, budget));
            }
            catch (Exception failure)
            {
                filled.Fail(failure);
            }
        });
        return filled.Task;
    }

    private sealed class Attempt(DeadLetterRange range, long started)
    {
        /// <summary>The part of the range that is not written yet.</summary>
        public DeadLetterRange Left { get; set; } = range;

        public long Started => started;

        public DeadLetterLimits Limits { get; set; } = new(MaxBatchBytes, int.MaxValue);
    }
}
