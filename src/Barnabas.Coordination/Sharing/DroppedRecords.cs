namespace Barnabas.Coordination.Sharing;

/// <summary>The records that were given up on without a dead letter, until they are reported. Not thread-safe.</summary>
internal struct DroppedRecords
{
    private List<GivenUp>? _records;

    public void Add(GivenUp records)
    {
        _records ??= [];
        if (_records is [.., var previous] && previous.Reason == records.Reason && previous.Last + 1 == records.First)
        {
            _records[^1] = previous with { Last = records.Last };
        }
        else
        {
            _records.Add(records);
        }
    }

    /// <summary>Returns null if there are none.</summary>
    public List<GivenUp>? Take()
    {
        var records = _records;
        _records = null;
        return records;
    }
}
