using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Broker.Tiering;

/// <summary>
/// Deletes the remote segments of one partition. A segment that fails sits out ever more passes, so it delays no other.
/// Not thread-safe.
/// </summary>
internal sealed class PartitionDeletions(SegmentTransfers transfers)
{
    private const int MaxBackoffPasses = 32;

    private readonly Dictionary<Guid, Stuck> _stuck = [];
    private long _pass;

    /// <summary>Deletes a batch or, while any segment is stuck, all others. Returns false if there was nothing to do.</summary>
    /// <exception cref="ObjectStoreException">Some are stuck, so the caller should wait before the next pass.</exception>
    public async Task<bool> DeleteSomeAsync(IEnumerable<RemoteSegment> segments)
    {
        _pass++;
        if (_stuck.Count > 0)
        {
            foreach (Guid deletedElsewhere in _stuck.Keys.Except(segments.Select(static segment => segment.Id)).ToList())
            {
                _stuck.Remove(deletedElsewhere);
            }

            segments = [.. segments.Where(segment => RetryPassOf(segment) <= _pass).OrderBy(RetryPassOf)];
        }

        foreach (RemoteSegment[] batch in segments.Chunk(SegmentTransfers.MaxDeletionsAtOnce))
        {
            await transfers.DeleteAsync(batch, OnAttempted).ConfigureAwait(false);
            if (_stuck.Count == 0)
            {
                return true;
            }
        }

        return _stuck.Count == 0 ? false : throw WithCount(_stuck.Values.First().Failure);
    }

    private long RetryPassOf(RemoteSegment segment) => _stuck.GetValueOrDefault(segment.Id)?.RetryPass ?? 0;

    private void OnAttempted(RemoteSegment segment, ObjectStoreException? failure)
    {
        _stuck.Remove(segment.Id, out Stuck? before);
        if (failure is null)
        {
            return;
        }

        int backoff = before is null ? 1 : Math.Min(2 * before.Backoff, MaxBackoffPasses);
        _stuck[segment.Id] = new Stuck(failure, backoff, _pass + backoff);
        if (failure.Fault == StoreFault.Unavailable)
        {
            // Each further call might take its whole timeout. The next pass begins with the other segments.
            throw WithCount(failure);
        }
    }

    private ObjectStoreException WithCount(ObjectStoreException failure) =>
        new(failure.Fault, $"The deletion of {_stuck.Count} segments is stuck. {failure.Message}", failure);

    private sealed record Stuck(ObjectStoreException Failure, int Backoff, long RetryPass);
}
