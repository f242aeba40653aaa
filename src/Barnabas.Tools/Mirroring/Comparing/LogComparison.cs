namespace Barnabas.Tools.Mirroring.Comparing;

/// <summary>
/// Compares a range of offsets in the source and the copy. Two records at one offset must be equal. Without compaction, both
/// sides must have the same offsets; with it, the same last record of each key. For one comparison by one task.
/// </summary>
internal sealed class LogComparison(LogSide source, LogSide copy, bool isCompacted)
{
    /// <summary>The factor by which a range of offsets grows until it has a record.</summary>
    private const int Widening = 16;

    /// <summary>How many offsets beyond the range are searched without <see cref="ReadsAhead"/>. The mirror's loop waits for that.</summary>
    private const int MaxLookAhead = 10_000;

    /// <summary>
    /// Whether to read the rest of a compacted source for the keys that only the copy has. Otherwise such keys only set
    /// <see cref="HasDoubtfulKeys"/>.
    /// </summary>
    public bool ReadsAhead { get; init; }

    /// <summary>Whether the keys that the copy has below the source's start must also be in the source.</summary>
    public bool IncludesOlderKeys { get; init; }

    /// <summary>How many records both sides have.</summary>
    public long Shared { get; private set; }

    /// <summary>Whether only one side has a key's last record, and only a comparison of all keys can tell if that matters.</summary>
    public bool HasDoubtfulKeys { get; private set; }

    /// <summary>Returns a clause that describes a difference, or null if there is none.</summary>
    public async Task<string?> FindDifferenceAsync(long from, long to)
    {
        HasDoubtfulKeys = false;
        for (UInt128? next = UInt128.Zero; next is { } firstHash;)
        {
            var keys = new DifferingKeys(source, copy, firstHash, suspects: null);
            if (await CompareRecordsAsync(keys, from, to).ConfigureAwait(false) is { } difference)
            {
                return difference;
            }

            next = keys.NextHash;
            difference = await CompareKeysAsync(keys, to).ConfigureAwait(false);
            if (difference is not null && ReadsAhead)
            {
                // A long pass can read a record and miss its successor: retention or compaction overtakes the pass, or a
                // replica that has compacted more becomes the leader. The record is then gone when it is read again.
                keys = keys.ForRepetition();
                difference = await CompareRecordsAsync(keys, from, to).ConfigureAwait(false) ?? await CompareKeysAsync(keys, to).ConfigureAwait(false);
            }

            if (difference is not null)
            {
                return difference;
            }
        }

        return null;
    }

    /// <summary>Compares the end of a range, far enough back for both sides to have a record.</summary>
    public async Task<string?> FindNewestDifferenceAsync(long floor, long to)
    {
        string? difference = null;
        for (long from = to, width = 2; from > floor && difference is null && Shared == 0; width *= Widening)
        {
            from = Math.Max(floor, to - width);
            difference = await FindDifferenceAsync(from, to).ConfigureAwait(false);
        }

        return difference;
    }

    /// <summary>Returns the offset of a record that is not older than a time. A pinned source is only read near the range's end.</summary>
    public async Task<long?> FindInSourceAsync(long floor, long to, long sinceMs)
    {
        bool hasRecords = false;
        for (long from = to, width = Widening * Widening; from > floor && !hasRecords; width *= Widening)
        {
            from = source.IsPinned ? Math.Max(floor, to - width) : floor;
            using var scan = new RecordScan(source, from, to);
            while (await scan.NextAsync().ConfigureAwait(false) is { } record)
            {
                hasRecords = true;
                if (record.Timestamp >= sinceMs)
                {
                    return record.Offset;
                }
            }
        }

        return null;
    }

    /// <summary>Returns the timestamp of the copy's first record in a range, if it has one.</summary>
    public async Task<long?> OldestInCopyAsync(long from, long to)
    {
        using var scan = new RecordScan(copy, from, to);
        return (await scan.NextAsync().ConfigureAwait(false))?.Timestamp;
    }

    private static string Lacks(string side, long offset) => $"the {side} lacks the record at offset {offset}";

    /// <summary>Returns a difference that compaction cannot explain, and collects the keys of the other differences.</summary>
    private async Task<string?> CompareRecordsAsync(DifferingKeys keys, long from, long to)
    {
        Shared = 0;
        using var pairs = new RecordPairs(new RecordScan(source, from, to), new RecordScan(copy, from, to));
        while (await pairs.MoveNextAsync().ConfigureAwait(false))
        {
            if (pairs is { Source: { } shared, Copy: not null })
            {
                if (!pairs.IsEqual)
                {
                    return $"the source has a different record at offset {pairs.Offset}";
                }

                Shared++;
                keys.AddShared(shared);
            }
            else if (!pairs.IsBelowStart || (IncludesOlderKeys && pairs.Source is null))
            {
                if (!isCompacted || pairs.IsOfAnotherHistory)
                {
                    return Lacks(pairs.Source is null ? "source" : "copy", pairs.Offset);
                }

                keys.AddOneSided((pairs.Source ?? pairs.Copy)!.Value, isInSource: pairs.Source is not null);
            }
        }

        return null;
    }

    /// <summary>Removes the keys that compaction explains, and returns a difference if any key is left.</summary>
    private async Task<string?> CompareKeysAsync(DifferingKeys keys, long to)
    {
        await keys.ReadDeletedValuesAsync(inSource: false, to).ConfigureAwait(false);
        await keys.ReadDeletedValuesAsync(inSource: true, to).ConfigureAwait(false);
        bool lacksTombstones = keys.RemoveDeleted(ofSource: true);

        // A side may have compacted a record away because of one beyond the range, even during the comparison.
        await keys.RemoveReplacedAsync(ofSource: true, copy, to).ConfigureAwait(false);
        if (ReadsAhead)
        {
            keys.RemoveDeleted(ofSource: false);
            await keys.RemoveReplacedAsync(ofSource: false, source, to).ConfigureAwait(false);

            // A tombstone beyond the range may have been copied, and then removed in the source.
            await keys.RemoveReplacedAsync(ofSource: false, copy, to).ConfigureAwait(false);
        }

        if (keys.FirstOfSource is { } lacked)
        {
            return Lacks("copy", lacked);
        }

        if (ReadsAhead)
        {
            return keys.FirstOfCopy is { } surplus ? Lacks("source", surplus) : null;
        }

        // A tombstone that one side lacks may have expired, or may be of another history.
        if (!lacksTombstones)
        {
            await keys.RemoveReplacedAsync(ofSource: false, source, to, limit: to + MaxLookAhead).ConfigureAwait(false);
        }

        HasDoubtfulKeys |= lacksTombstones || !keys.IsEmpty;
        return null;
    }
}
