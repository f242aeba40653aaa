using System.Runtime.InteropServices;

namespace Barnabas.Coordination.ShareState;

/// <summary>
/// The state batches of a share partition. Waiting records can make them thousands, so updates are collected until they
/// are as many, or until somebody reads. An update then costs what it changes. Not thread-safe.
/// </summary>
internal sealed class StoredBatches(StateBatch[] merged, long startOffset)
{
    private StateBatch[] _merged = merged;
    private long _startOffset = startOffset;
    private List<StateBatch>? _changes;

    public void Add(IEnumerable<StateBatch> changes, long start)
    {
        if (start < _startOffset)
        {
            // What the higher start offset has cut off must not come back.
            Merge();
        }

        _startOffset = start;
        _changes ??= [];
        _changes.AddRange(changes);
        if (_changes.Count >= _merged.Length)
        {
            Merge();
        }
    }

    /// <summary>Returns all batches, as <see cref="StateBatches.Merge"/> does. The array never changes.</summary>
    public StateBatch[] Merge()
    {
        if (_changes is not null)
        {
            _merged = StateBatches.Merge(_merged, CollectionsMarshal.AsSpan(_changes), _startOffset);
            _changes = null;
        }

        return _merged;
    }
}
