using System.IO.Compression;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Redriving;

/// <summary>
/// Which offsets of one partition no longer wait to be put back: all before the committed offset, and the ranges in that offset's
/// metadata. Later releases read the metadata, so its format may only grow at its end. Owned by one redrive.
/// </summary>
internal sealed class RedriveProgress(TopicPartition partition)
{
    /// <summary>The default of <c>offset.metadata.max.bytes</c>.</summary>
    private const int MaxMetadata = 4096;

    private const int MaxRanges = 50_000;

    /// <summary>
    /// Base64 follows. It holds deflated varints: a time, the number of ranges, and each range's distance and length. After those,
    /// <see cref="RepeatMark"/> may announce the id and the next offset of an unfinished repeat.
    /// </summary>
    private const string Prefix = "barnabas-sent ";

    private const byte RepeatMark = 1;

    private static readonly Comparer<(long From, long To)> ByEnd =
        Comparer<(long From, long To)>.Create(static (one, other) => one.To.CompareTo(other.To));

    private readonly List<(long From, long To)> _ranges = [];
    private OffsetAndMetadata? _saved;

    public TopicPartition Partition => partition;

    /// <summary>No record before this offset waits.</summary>
    public long Start { get; private set; }

    /// <summary>In ascending order and beyond <see cref="Start"/>. Each ends before its second offset.</summary>
    public IReadOnlyList<(long From, long To)> Ranges => _ranges;

    /// <summary>Records from before this time may have been put back by a redrive whose offsets have expired. 0 if there are none.</summary>
    public long UnknownBeforeMs
    {
        get;
        set
        {
            field = value;
            _saved = null;
        }
    }

    /// <summary>Where a repeat goes on that has stopped early. Its records were all put back before, so the ranges cannot tell.</summary>
    public (long Id, long Next)? Repeat
    {
        get;
        set
        {
            field = value;
            _saved = null;
        }
    }

    /// <summary>Whether there is anything to commit.</summary>
    public bool IsUsed { get; private set; }

    /// <exception cref="KafkaException">The metadata is damaged.</exception>
    public static RedriveProgress Of(TopicPartition partition, OffsetAndMetadata committed)
    {
        var progress = new RedriveProgress(partition) { Start = committed.Offset, IsUsed = true };
        try
        {
            if (committed.Metadata.StartsWith(Prefix, StringComparison.Ordinal))
            {
                progress.Read(Convert.FromBase64String(committed.Metadata[Prefix.Length..]));
            }
        }
        catch (Exception e) when (e is FormatException or InvalidDataException or EndOfStreamException)
        {
            throw new KafkaException(
                ErrorCode.InvalidRequest,
                $"It is unknown which records of {partition} were put back, because their offset's metadata is damaged. Reset the redrive's group.");
        }

        return progress;
    }

    public bool Contains(long offset) => offset < Start || (FirstEndingFrom(offset + 1) is var at && at < _ranges.Count && _ranges[at].From <= offset);

    /// <summary>How many of the offsets from <paramref name="first"/> to before <paramref name="end"/> still wait.</summary>
    public long CountWaiting(long first, long end)
    {
        long from = Math.Max(first, Start);
        long sent = _ranges.Sum(range => Math.Max(0, Math.Min(range.To, end) - Math.Max(range.From, from)));
        return Math.Max(0, end - from) - sent;
    }

    public void Add(long from, long to)
    {
        int first = FirstEndingFrom(from), last = first;
        for (; last < _ranges.Count && _ranges[last].From <= to; last++)
        {
            from = Math.Min(from, _ranges[last].From);
            to = Math.Max(to, _ranges[last].To);
        }

        _ranges.RemoveRange(first, last - first);
        if (from <= Start)
        {
            Start = Math.Max(Start, to);
        }
        else
        {
            _ranges.Insert(first, (from, to));
        }

        _saved = null;
    }

    /// <summary>Notes records that are put back, unlike <see cref="Add"/>, which also serves for offsets that are gone.</summary>
    public void AddSent(long from, long to)
    {
        Add(from, to);
        IsUsed = true;
    }

    /// <exception cref="KafkaException">The ranges do not fit into the metadata.</exception>
    public OffsetAndMetadata Save()
    {
        bool isPlain = _ranges.Count == 0 && UnknownBeforeMs == 0 && Repeat is null;
        _saved ??= new OffsetAndMetadata(Start, isPlain ? "" : Prefix + Convert.ToBase64String(Write()));
        return _ranges.Count <= MaxRanges && _saved.Metadata.Length <= MaxMetadata ? _saved : throw new KafkaException(
            ErrorCode.OffsetMetadataTooLarge,
            $"The chosen records of {partition} are too scattered to remember which were put back. Choose fewer, or put back all that wait.");
    }

    private int FirstEndingFrom(long offset)
    {
        int found = _ranges.BinarySearch((0, offset), ByEnd);
        return found < 0 ? ~found : found;
    }

    private void Read(byte[] packed)
    {
        using var reader = new BinaryReader(new DeflateStream(new MemoryStream(packed), CompressionMode.Decompress));
        UnknownBeforeMs = reader.Read7BitEncodedInt64();
        long end = Start;
        for (int left = reader.Read7BitEncodedInt(); left > 0; left--)
        {
            long from = end + reader.Read7BitEncodedInt64(), to = from + reader.Read7BitEncodedInt64();
            _ranges.Add(from > end && to > from && left <= MaxRanges ? (from, to) : throw new InvalidDataException());
            end = to;
        }

        if (reader.BaseStream.ReadByte() == RepeatMark)
        {
            Repeat = (reader.Read7BitEncodedInt64(), reader.Read7BitEncodedInt64());
        }
    }

    private byte[] Write()
    {
        using var packed = new MemoryStream();
        using (var writer = new BinaryWriter(new BufferedStream(new DeflateStream(packed, CompressionLevel.SmallestSize))))
        {
            writer.Write7BitEncodedInt64(UnknownBeforeMs);
            writer.Write7BitEncodedInt(_ranges.Count);
            long end = Start;
            foreach (var (from, to) in _ranges)
            {
                writer.Write7BitEncodedInt64(from - end);
                writer.Write7BitEncodedInt64(to - from);
                end = to;
            }

            if (Repeat is var (id, next))
            {
                writer.Write(RepeatMark);
                writer.Write7BitEncodedInt64(id);
                writer.Write7BitEncodedInt64(next);
            }
        }

        return packed.ToArray();
    }
}
