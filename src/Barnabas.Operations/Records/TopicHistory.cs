using Barnabas.Client;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Operations.Records;

/// <summary>
/// Reads a topic's older records, within fixed bounds, for the questions that its <see cref="TopicSample"/> leaves open.
/// A partition that cannot be read is left out. Blocks; owned by one thread.
/// </summary>
internal sealed class TopicHistory(BatchReader reader, TopicHistory.Log[] logs, TopicSample.Target topic, TimeProvider time)
{
    public const int MaxSearchedBytes = 32 << 20, MaxSearchedKeys = 500_000;

    /// <summary>The search goes back from the end in steps, each this many times as far, and reads each step forwards.</summary>
    private const int FirstStep = 1000, StepGrowth = 4;

    private KeyPlaces? _places;
    private long _readBytes;

    private delegate void RecordAction(in Record record);

    private delegate void PartitionAction(int partition, in Record record);

    /// <summary>Whether a partition is missing from the logs because its offsets are unknown.</summary>
    public bool HasGaps { get; init; }

    /// <summary>Searches at the first call. If the topic gets only one record, the search keeps only its key.</summary>
    public KeyPlaces Search(KeyHashes key) => _places ??= Blocking.Wait(() => SearchAsync(topic.IsForOneRecord ? key : null));

    /// <summary>Null if reading has failed.</summary>
    public FormatTally? Tally(bool isKey) => Blocking.Wait(() => TallyAsync(isKey));

    /// <summary>How many plain keys or values follow the last encoded one. It may stop counting at <see cref="FormatTally.Odds"/>.</summary>
    public int CountPlainEnd(bool isKey) => Blocking.Wait(() => ReadPlainEndAsync(isKey)).Count;

    private async Task<FormatTally?> TallyAsync(bool isKey)
    {
        var tally = new FormatTally();
        bool hasFailed = false;
        long began = time.GetTimestamp();
        for (int index = FormatTally.Stretches - 1; index >= 0 && time.GetElapsedTime(began) < topic.Timeout; index--)
        {
            _readBytes = 0;
            var stretches = logs.Take(TopicSample.MaxPartitions)
                .Select(log => (Log: log, Offsets: FormatTally.StretchOf(log.Start, log.End, index)))
                .Where(static one => one.Offsets.Start < one.Offsets.End)
                .ToDictionary(static one => one.Log.Id);
            var places = stretches.Values.Select(static one => one.Log.At(one.Offsets.Start));
            var errors = await reader.ReadAsync(places, TopicSample.MaxBytes, (place, data) =>
            {
                long end = stretches[place.Partition].Offsets.End;
                List<bool?> first = [];
                Read(data, place.Offset, end, () => first.Count < FormatTally.RecordsPerStretch, (in record) =>
                    first.Add((isKey ? record.KeySpan : record.ValueSpan).IsEmpty ? null : SampledPart.Of(record, isKey).TryFrame(out _)));
                tally.Add(end - place.Offset, first);
            }).ConfigureAwait(false);
            hasFailed |= errors.Count > 0;
        }

        return hasFailed && tally.Plain + tally.Encoded == 0 ? null : tally;
    }

    private async Task<PlainEnd> ReadPlainEndAsync(bool isKey)
    {
        var end = new PlainEnd();
        var cursors = logs.Take(TopicSample.MaxPartitions).Select(static log => new Cursor(log, FormatTally.Odds));
        await ReadBackAsync(cursors, Take, wantsMore: static () => true, isDone: end.IsKnown).ConfigureAwait(false);
        return end;

        void Take(int partition, in Record record)
        {
            if (!(isKey ? record.KeySpan : record.ValueSpan).IsEmpty)
            {
                end.Add(partition, record.Offset, record.Timestamp, SampledPart.Of(record, isKey).TryFrame(out _));
            }
        }
    }

    private async Task<KeyPlaces> SearchAsync(KeyHashes? wanted)
    {
        var found = new KeyPlaces();
        var cursors = logs.Select(static log => new Cursor(log, FirstStep));
        bool hasReadAll = await ReadBackAsync(cursors, Take, () => found.Count < MaxSearchedKeys, isDone: static _ => false)
            .ConfigureAwait(false);
        found.IsComplete = hasReadAll && !HasGaps && topic.Leaders.Count >= topic.PartitionCount;
        return found;

        void Take(int partition, in Record record)
        {
            if (!record.KeySpan.IsEmpty && KeyHashes.Of(record.KeySpan) is var key && (wanted is null || key == wanted))
            {
                found.Add(key, new KeyPlaces.Newest(partition, record.Offset, record.HasValue));
            }
        }
    }

    /// <summary>Asks <paramref name="isDone"/> after each step of a partition. Returns false after a failure, or at a limit.</summary>
    private async Task<bool> ReadBackAsync(IEnumerable<Cursor> all, PartitionAction take, Func<bool> wantsMore, Func<int, bool> isDone)
    {
        _readBytes = 0;
        var cursors = all.ToDictionary(static cursor => cursor.Place.Partition);
        bool hasGaps = false;
        bool hasAdvanced = true;
        long began = time.GetTimestamp();
        while (cursors.Count > 0 && hasAdvanced && HasRoom() && time.GetElapsedTime(began) < topic.Timeout)
        {
            hasAdvanced = false;

            // A response fills up in the order of its request, so the partitions take turns at the front.
            BatchReader.Place[] places = [.. cursors.Values.OrderBy(static one => one.Reads).Select(static one => one.Place)];
            var errors = await reader.ReadAsync(places, TopicSample.MaxBytes, Take).ConfigureAwait(false);
            hasGaps |= errors.Count > 0;
            foreach (TopicPartition failed in errors.Keys)
            {
                cursors.Remove(failed);
            }
        }

        return cursors.Count == 0 && !hasGaps && HasRoom();

        bool HasRoom() => _readBytes < MaxSearchedBytes && wantsMore();

        void Take(BatchReader.Place place, FetchResponse.PartitionData data)
        {
            Cursor cursor = cursors[place.Partition];
            int partition = place.Partition.Partition;
            long next = Read(
                data, place.Offset, cursor.StepEnd, HasRoom, (in record) => take(partition, record), onUnreadable: () => hasGaps = true);
            hasAdvanced |= next > place.Offset;
            if ((next >= cursor.StepEnd && isDone(partition)) || (next > place.Offset && !cursor.Advance(next)))
            {
                cursors.Remove(place.Partition);
            }
        }
    }

    /// <summary>Returns the offset after the last batch that it has opened.</summary>
    private long Read(
        FetchResponse.PartitionData data, long start, long end, Func<bool> wantsMore, RecordAction take, Action? onUnreadable = null)
    {
        long next = start;
        var batches = new RecordBatchEnumerator(data.Records.Memory.Span);
        while (next < end && _readBytes < MaxSearchedBytes && wantsMore() && batches.MoveNext())
        {
            next = Math.Max(next, batches.Current.NextOffset);
            _readBytes += RecordBatchHeader.Size;
            if (batches.Current.Attributes.IsControl)
            {
                continue;
            }

            try
            {
                var batch = data.Records.Memory.Slice(batches.Position, batches.Current.SizeInBytes);
                using var records = BatchRecords.Open(batch, TopicSample.MaxBatchBytes);
                _readBytes += records.Size;
                foreach (ref readonly Record record in records)
                {
                    if (record.Offset >= start && record.Offset < end && wantsMore())
                    {
                        take(record);
                    }
                }
            }
            catch (InvalidRecordsException)
            {
                _readBytes += TopicSample.MaxBatchBytes;
                onUnreadable?.Invoke();
            }
        }

        return next;
    }

    /// <summary>A partition that has records, up to before <c>End</c>.</summary>
    internal readonly record struct Log(TopicPartition Id, int Leader, long Start, long End)
    {
        public BatchReader.Place At(long offset) => new(Id, Leader, offset, TopicSample.PartitionBytes);
    }

    private sealed class Cursor(Log log, int firstStep)
    {
        private long _stepStart = Math.Max(log.Start, log.End - firstStep);
        private long? _next;

        public long StepEnd { get; private set; } = log.End;

        public int Reads { get; private set; }

        public BatchReader.Place Place => log.At(_next ?? _stepStart);

        /// <summary>Returns false once the whole partition has been read.</summary>
        public bool Advance(long next)
        {
            Reads++;
            _next = next;
            if (next >= StepEnd)
            {
                _next = null;
                StepEnd = _stepStart;
                _stepStart = Math.Max(log.Start, log.End - ((log.End - StepEnd) * StepGrowth));
            }

            return StepEnd > log.Start;
        }
    }
}
