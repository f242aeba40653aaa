using Barnabas.Client.Errors;
using Barnabas.Protocol.Copying;
using Barnabas.Tools.Mirroring.Clusters;
using Barnabas.Tools.Mirroring.Comparing;

namespace Barnabas.Tools.Mirroring.Copying;

/// <summary>
/// Compares each key's last record in the partitions whose keys are in doubt. That reads both logs, so it happens in the
/// background, for one partition at a time. Owned by the mirror's loop.
/// </summary>
internal sealed class KeyChecks(MirrorSession session, IMirrorSource source, ReadThrottle throttle) : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = CancellationTokenSource.CreateLinkedTokenSource(session.Stop);
    private Task _current = Task.CompletedTask;
    private long _bytes;

    /// <summary>How much has been read from both clusters.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>Whether every compacted partition is compared once in each term, even if nothing suggests a difference.</summary>
    public bool ComparesAll { get; init; }

    public bool IsDue(PartitionCopy copy) => copy.Report() is { NeedsKeyComparison: true } || (ComparesAll && copy.HasUncomparedKeys);

    public async Task StartDueAsync(IReadOnlyList<PartitionCopy> copies)
    {
        if (_current.IsCompleted)
        {
            await _current.ConfigureAwait(false);
            _current = CompareAsync(copies, session with { Stop = _stop.Token, Throttle = throttle, OnRead = Count });
        }

        void Count(LogSide side, int bytes) => Interlocked.Add(ref _bytes, bytes);
    }

    public async ValueTask DisposeAsync()
    {
        Cancel();
        await _current.ConfigureAwait(false);
        _stop.Dispose();
    }

    private void Cancel() => _stop.Cancel();

    private async Task CompareAsync(IReadOnlyList<PartitionCopy> copies, MirrorSession reading)
    {
        foreach (PartitionCopy copy in copies)
        {
            SourceTerm? term = copy.Term;
            if (!copy.IsTrusted || !IsDue(copy) || copy.Report() is not MirrorProgress { WasComplete: true } progress)
            {
                continue;
            }

            try
            {
                var there = new LogSide(reading, source, copy.Plan.Source!, copy.Partition.Partition);
                var here = there with { Cluster = session.Destination, Topic = copy.Plan.Copy! };
                var comparison = new LogComparison(there, here, isCompacted: true)
                {
                    ReadsAhead = true,

                    // Unless a tombstone may be missing, keys below the source's start are only history that the copy keeps longer.
                    IncludesOlderKeys = progress.MayLackTombstones && !here.Topic.AllowsDeletion,
                };
                copy.OnKeysCompared(progress, term, await comparison.FindDifferenceAsync(0, progress.End).ConfigureAwait(false));
            }
            catch (KafkaException e)
            {
                copy.Fail(e.Message);
            }
            catch (OperationCanceledException) when (_stop.IsCancellationRequested)
            {
                return;
            }
        }
    }
}
