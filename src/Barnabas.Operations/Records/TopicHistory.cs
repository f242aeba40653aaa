using Barnabas.Client;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Operations.Records;

/// <summary>
/// Reads a topic's older records, within fixed bounds, to find the partitions that have a key.
/// A partition that cannot be read is left out. Blocks; owned by one thread.
/// </summary>
internal sealed class TopicHistory(BatchReader reader, TopicHistory.Log[] logs, TopicSample.Target topic, TimeProvider time)
{
    public const int MaxSearchedBytes = 32 << 20, MaxSearchedKeys = 500_000;

    /// <summary>The search goes back from the end in steps, each this many times as far, and reads each step forwards.</summary>
    private const int FirstStep = 1000, StepGrowth = 4;

    private KeyPlaces? _places;

    /// <summary>Whether a partition is missing from the logs because its offsets are unknown.</summary>
    public bool HasGaps { get; init; }

    /// <summary>Searches at the first call. If the topic gets only one record, the search keeps only its key.</summary>
    public KeyPlaces Search(KeyHashes key) => _places ??= Blocking.Wait(() => SearchAsync(topic.IsForOneRecord ? key : null));

    private async Task<KeyPlaces> SearchAsync(KeyHashes? wanted)
    {
        var found = new KeyPlaces();
        var cursors = logs.ToDictionary(static log => log.Id, static log => new Cursor(log));
        bool hasGaps = HasGaps || topic.Leaders.Count < topic.PartitionCount;
        bool hasAdvanced = true;
        long readBytes = 0;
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

        found.IsComplete = cursors.Count == 0 && !hasGaps && HasRoom();
        return found;

        bool HasRoom() => readBytes < MaxSearchedBytes && found.Count < MaxSearchedKeys;

        void Take(BatchReader.Place place, FetchResponse.PartitionData data)
        {
            Cursor cursor = cursors[place.Partition];
            long next = place.Offset;
            var batches = new RecordBatchEnumerator(data.Records.Memory.Span);
            while (next < cursor.StepEnd && HasRoom() && batches.MoveNext())
            {
                next = Math.Max(next, batches.Current.NextOffset);
                readBytes += RecordBatchHeader.Size;
                if (!batches.Current.Attributes.IsControl)
                {
                    Read(data.Records.Memory.Slice(batches.Position, batches.Current.SizeInBytes), place, cursor.StepEnd);
                }
            }

            hasAdvanced |= next > place.Offset;
            if (next > place.Offset && !cursor.Advance(next))
            {
                cursors.Remove(place.Partition);
            }
        }

        void Read(ReadOnlyMemory<byte> batch, BatchReader.Place place, long end)
        {
            try
            {
                using var records = BatchRecords.Open(batch, TopicSample.MaxBatchBytes);
                readBytes += records.Size;
                foreach (ref readonly Record record in records)
                {
                    if (record.Offset >= place.Offset && record.Offset < end && HasRoom() && !record.KeySpan.IsEmpty
                        && KeyHashes.Of(record.KeySpan) is var key && (wanted is null || key == wanted))
                    {
                        found.Add(key, new KeyPlaces.Newest(place.Partition.Partition, record.Offset, record.HasValue));
                    }
                }
            }
            catch (InvalidRecordsException)
            {
                readBytes += TopicSample.MaxBatchBytes;
                hasGaps = true;
            }
        }
    }

    /// <summary>A partition that has records, up to before <c>End</c>.</summary>
    internal readonly record struct Log(TopicPartition Id, int Leader, long Start, long End)
    {
        public BatchReader.Place At(long offset) => new(Id, Leader, offset, TopicSample.PartitionBytes);
    }

    private sealed class Cursor(Log log)
    {
        private long _stepStart = Math.Max(log.Start, log.End - FirstStep);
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
