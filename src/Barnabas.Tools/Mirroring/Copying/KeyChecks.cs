using Barnabas.Client.Errors;
using Barnabas.Protocol.Copying;
using Barnabas.Tools.Mirroring.Clusters;
using Barnabas.Tools.Mirroring.Comparing;

namespace Barnabas.Tools.Mirroring.Copying;

/// <summary>
/// Compares each key's last record in the partitions that may lack a tombstone. That reads both logs, so it happens in the
/// background, for one partition at a time. Owned by the mirror's loop.
/// </summary>
internal sealed class KeyChecks(MirrorSession session, IMirrorSource source, ReadThrottle throttle) : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = CancellationTokenSource.CreateLinkedTokenSource(session.Stop);
    private Task _current = Task.CompletedTask;
    private long _bytes;

    /// <summary>How much has been read.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    public async Task StartDueAsync(IReadOnlyList<PartitionCopy> copies)
    {
        if (_current.IsCompleted)
        {
            await _current.ConfigureAwait(false);
            _current = CompareAsync(copies, session with { Stop = _stop.Token, OnRead = CountAsync });
        }

        Task CountAsync(int bytes)
        {
            Interlocked.Add(ref _bytes, bytes);
            throttle.Count(bytes, session.Clock.Now);
            return throttle.WaitAsync(_stop.Token);
        }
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
            if (!copy.IsTrusted || copy.Report() is not MirrorProgress { NeedsKeyComparison: true, WasComplete: true } progress)
            {
                continue;
            }

            try
            {
                var there = new LogSide(reading, source, copy.Plan.Source!, copy.Partition.Partition);
                var here = there with { Cluster = session.Destination, Topic = copy.Plan.Copy! };
                var comparison = new LogComparison(there, here, isCompacted: true) { ReadsAhead = true, IncludesOlderKeys = !here.Topic.AllowsDeletion };
                copy.OnKeysCompared(progress, await comparison.FindDifferenceAsync(0, progress.End).ConfigureAwait(false));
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
