using Barnabas.Client.Consuming;
using Barnabas.Client.Records;

namespace Barnabas.Client.Redriving;

/// <summary>A summary of the dead letters that a redrive would put back. Its size is bounded, whatever their headers hold.</summary>
/// <param name="topic">The dead-letter topic.</param>
internal sealed class RedrivePlan(string topic)
{
    private const int MaxKinds = 20, MaxText = 249;

    /// <summary>The default of <c>offsets.retention.minutes</c>.</summary>
    public static readonly TimeSpan OffsetRetention = TimeSpan.FromDays(7);

    private readonly Dictionary<(string Failure, string Topic), long> _kinds = [];

    /// <summary>
    /// The topic from which the hosted consumer reads the dead letters that are put back. It follows from the name of the dead-letter topic; null if that has
    /// another form.
    /// </summary>
    public string? DefaultTarget { get; } = topic.EndsWith(DeadLetterNames.DeadLetter, StringComparison.Ordinal)
        ? topic[..^DeadLetterNames.DeadLetter.Length] + DeadLetterNames.Redrive
        : null;

    /// <summary>For each partition, the offset before which the redrive stops.</summary>
    public Dictionary<int, long> Ends { get; } = [];

    public long Records { get; private set; }

    /// <summary>The records whose headers name no topic, or another one than <see cref="DefaultTarget"/>.</summary>
    public long Strays { get; private set; }

    /// <summary>The records that are so old that an earlier redrive may have put them back, and its offsets have expired since.</summary>
    public long Old { get; private set; }

    /// <summary>Those of the <see cref="Records"/> that were put back before.</summary>
    public long Repeated { get; set; }

    /// <summary>The chosen dead letters that are left out, because a broker has written them without a copy of the failed record.</summary>
    public long WithoutCopy { get; set; }

    /// <summary>Whether the limit of the plan was reached, so that more records may wait behind its ends.</summary>
    public bool IsCut { get; set; }

    /// <summary>Whether the plan leaves out the records that the same repeat has sent before it stopped early.</summary>
    public bool ContinuesRepeat { get; init; }

    /// <summary>The chosen partitions that are left out, because their leaders cannot be reached.</summary>
    public int[] Offline { get; init; } = [];

    /// <summary>The number of records by their failure and by the topic that their headers name, the most frequent first.</summary>
    public IEnumerable<(string Failure, string Topic, long Records)> Kinds =>
        _kinds.OrderByDescending(static kind => kind.Value).Select(static kind => (kind.Key.Failure, kind.Key.Topic, kind.Value));

    public void Add(ConsumerRecord<byte[]?, byte[]?> record, bool isOld)
    {
        string? named = record.Headers.GetText("barnabas-redrive-topic") ?? record.Headers.GetText("barnabas-original-topic")
            ?? record.Headers.GetText("__dlq.errors.topic");
        string? failure = record.Headers.GetText("barnabas-exception-type") ?? record.Headers.GetText("__dlq.errors.message");
        var kind = (Printable(failure), Printable(named));
        if (_kinds.Count >= MaxKinds && !_kinds.ContainsKey(kind))
        {
            kind = ("(others)", "(others)");
        }

        _kinds[kind] = _kinds.GetValueOrDefault(kind) + 1;
        Ends[record.Partition] = record.Offset + 1;
        Records++;
        Strays += named is null || named != DefaultTarget ? 1 : 0;
        Old += isOld ? 1 : 0;
    }

    /// <summary>Anyone who may write to the topic chooses the headers, so they must not steer a terminal or imitate another name.</summary>
    private static string Printable(string? text) =>
        text is null ? "(none)" : string.Concat(text.Take(MaxText).Select(static character => character is >= ' ' and <= '~' ? character : '?'));
}
